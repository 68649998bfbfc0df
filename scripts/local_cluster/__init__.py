"""The parts of `scripts/cluster`: a cluster of real `plenary` processes on this machine, and ways to disturb it.

    commands ── cluster ── network ── delay_line     the processes, and where they run
       │           ├────── node                      one process
       │           └────── front_door                URLs for browsers
    scenario ── expectations ── call, writes         files of steps and assertions, and what they look at

The Python tests in `tests/` use `node`, `network`, `results` and `basics.until`, too.
"""
