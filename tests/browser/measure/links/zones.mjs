// Three nodes in two zones. The nodes of a zone share a host, so all traffic between the zones crosses one emulated link.
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';

import { folder, startProcess } from '../../lib/process.mjs';
import { saveLog } from '../../lib/results.mjs';
import { startSwitch } from '../../lib/switch.mjs';

/** The directions of the link, by the zone that receives. */
const TOWARDS = { west: ['east', 'west'], east: ['west', 'east'] };
export const ZONES = Object.keys(TOWARDS);

/** The first node is alone in its zone. It leads for half a minute, and then hands over to the zone with the majority. */
const NODES = [['west', 4500], ['east', 4500], ['east', 4600]];
const HANDOVER = /transfers leadership .* transfer=Offered/gu;

/** `binaries` has the binary of each zone. */
export async function startZones(binaries) {
  const network = await startSwitch(['clients', ...ZONES]);
  ZONES.forEach((zone) => network.bypass(zone));
  const nodes = [];
  for (const [zone, port] of NODES) nodes.push(await startNode(binaries[zone], zone, network.hosts[zone], port, nodes[0]));
  return {
    nodes,
    hosts: network.hosts,
    /** The HTTP address at which the clients of each zone join. */
    origins: ZONES.map((zone) => nodes.find((node) => node.zone === zone).origin),
    /** `settings` gives the switch's settings for the direction towards a zone. */
    async set(settings) {
      for (const zone of ZONES) await network.set([TOWARDS[zone]], settings(zone));
    },
    /** The switch's counters, by the zone that receives. */
    async counters() {
      const all = await network.counters();
      return Object.fromEntries(ZONES.map((zone) => [zone, all[TOWARDS[zone].join('>')]]));
    },
    /** The elections other than handovers, and the nodes that are on probation. With a `name`, the metrics are saved. */
    async health(name) {
      const texts = await Promise.all(nodes.map(async ({ origin }) => (await fetch(`${origin}/metrics`)).text()));
      if (name) nodes.forEach(({ zone, id }, index) => saveLog(`metrics-${name}-${zone}-${id}`, texts[index]));
      const values = (metric) => texts.map((text) => Number(new RegExp(`^${metric}(?:\\{.*\\})? (\\S+)$`, 'mu').exec(text)[1]));
      const probations = values('plenary_node_on_probation');
      const handovers = nodes.flatMap((node) => node.log().match(HANDOVER) ?? []).length;
      return { elections: Math.max(...values('plenary_raft_term')) - handovers, onProbation: nodes.filter((_, index) => probations[index] > 0) };
    },
  };
}

async function startNode(binary, zone, { address, there }, port, first) {
  const home = await folder(`node-${zone}-${port}`);
  // Placement by arrival keeps each meeting in both zones.
  await writeFile(`${home}/plenary.toml`, `data_dir = "${home}/data"
    zone = "${zone}"
    http.listen = "${address}:${port}"
    control.listen = "${address}:${port + 10}"
    media_link.listen = "${address}:${port + 11}"
    media = { listen = "${address}:${port + 20}", placement = "arrival" }
    auth.guest_users = true`);
  const membership = first ? ['--join', first.control, '--token', await first.token()] : ['--init'];
  const node = await startProcess(['node', '--config', `${home}/plenary.toml`, ...membership], home, /^ready .* node=(\d+)/u, { prefix: there, binary });
  const token = async () => /plenary-join_\S+/u.exec((await promisify(execFile)(binary, ['token', '--data-dir', `${home}/data`])).stdout)[0];
  return { ...node, id: Number(node.found[1]), zone, origin: `http://${address}:${port}`, control: `${address}:${port + 10}`, token };
}
