import { describe, expect, it } from 'vitest';

import type { SlotAnnouncement, SourceName } from '../protocol/messages';
import { LONG_GAPS, rtpClock } from '../testing/rtp-time';
import { csrcOf } from './csrc';
import { SlotTable } from './slots';

function announcement(
  mid: string,
  generation: number,
  participant?: string,
  rtp?: number,
  source: SourceName = 'camera',
): SlotAnnouncement {
  return {
    mid,
    generation,
    ...(participant === undefined ? {} : { participant, source }),
    ...(rtp === undefined ? {} : { rtp_timestamp: rtp }),
  };
}

function shown(table: SlotTable, mid: string): string | undefined {
  return table.view().find((slot) => slot.mid === mid)?.shown?.participant;
}

describe('SlotTable', () => {
  it('switches to a new source with its first frame, not before', () => {
    const table = new SlotTable();
    table.add('4', 'video');
    table.announce(announcement('4', 1, 'ada', 1000));
    expect(shown(table, '4')).toBeUndefined();
    expect(table.frameShown('4', 1000)).toBe(true);
    table.announce(announcement('4', 2, 'bob', 91_000));
    expect(table.frameShown('4', 88_000)).toBe(false);
    expect(shown(table, '4')).toBe('ada');
    expect(table.videoSlotOf('ada', 'camera')).toBe('4');
    expect(table.frameShown('4', 94_000)).toBe(true);
    expect(shown(table, '4')).toBe('bob');
    expect(table.videoSlotOf('ada', 'camera')).toBeUndefined();
  });

  it('applies several announcements as their frames are shown', () => {
    const table = new SlotTable();
    table.add('4', 'video');
    table.announce(announcement('4', 1, 'ada', 100));
    table.announce(announcement('4', 2, 'bob', 200));
    table.announce(announcement('4', 3, 'cyd', 300));
    table.frameShown('4', 150);
    expect(shown(table, '4')).toBe('ada');
    table.frameShown('4', 310);
    expect(shown(table, '4')).toBe('cyd');
    expect(table.view()[0]?.pending).toBe(false);
  });

  it('is frozen from the announcement of another source until its first frame, and only then', () => {
    const table = new SlotTable();
    const frozen = (): boolean | undefined => table.view()[0]?.frozen;
    table.add('4', 'video');
    table.announce(announcement('4', 1, 'ada', 100));
    expect(frozen()).toBe(false);
    table.frameShown('4', 100);
    table.announce(announcement('4', 2, 'ada', 200));
    expect(frozen()).toBe(false);
    table.announce(announcement('4', 3, 'bob', 300));
    expect(frozen()).toBe(true);
    table.frameShown('4', 250);
    expect(frozen()).toBe(true);
    table.frameShown('4', 300);
    expect(frozen()).toBe(false);
    table.setSwitching(['4']);
    expect(frozen()).toBe(true);
    table.setSwitching([]);
    expect(frozen()).toBe(false);
    table.setSwitching(['4']);
    table.announce(announcement('4', 4, 'cyd', 400));
    table.frameShown('4', 400);
    expect(frozen()).toBe(false);
  });

  it('knows the participant in a frame', () => {
    const table = new SlotTable();
    table.add('4', 'video');
    table.announce(announcement('4', 1, 'ada', 1000));
    table.frameShown('4', 1000);
    expect(table.participantInFrame('4', 88_000)).toBe('ada');
    table.announce(announcement('4', 2, 'bob', 91_000));
    expect(table.participantInFrame('4', 90_963)).toBe('ada');
    expect(table.participantInFrame('4', 91_000)).toBe('bob');
    expect(table.participantInFrame('5', 91_000)).toBeUndefined();
  });

  it('is uncertain while a source may come unannounced, unless the browser exposes the CSRC', () => {
    const [ada, bob] = ['participant_0000000a', 'participant_0000000b'];
    const table = new SlotTable();
    const uncertain = (): boolean | undefined => table.view()[0]?.uncertain;
    table.add('4', 'video');
    table.announce(announcement('4', 1, ada, 1000));
    table.frameShown('4', 1000);
    expect([uncertain(), table.participantInFrame('4', 4000)]).toEqual([false, ada]);
    table.setSwitching(['4']);
    expect([uncertain(), table.participantInFrame('4', 4000)]).toEqual([true, undefined]);
    table.announce(announcement('4', 2, bob, 91_000));
    expect([uncertain(), table.participantInFrame('4', 4000), table.participantInFrame('4', 91_000)]).toEqual([
      true,
      ada,
      bob,
    ]);
    table.csrcChanged('4', csrcOf(bob), bob, 91_000);
    table.frameShown('4', 91_000);
    expect(uncertain()).toBe(false);
    table.setSwitching(['4']);
    expect([uncertain(), table.participantInFrame('4', 94_000)]).toEqual([false, bob]);
  });

  it('compares timestamps that wrap around', () => {
    const table = new SlotTable();
    table.announce(announcement('4', 1, 'ada', 0xffff_fff0));
    table.announce(announcement('4', 2, 'bob', 7));
    expect([0xffff_fff0, 5, 7].map((frame) => table.participantInFrame('4', frame))).toEqual(['ada', 'ada', 'bob']);
  });

  it('switches audio at once and clears an idle slot at once', () => {
    const table = new SlotTable();
    table.add('1', 'audio');
    table.add('4', 'video');
    table.announce(announcement('1', 1, 'ada', 5, 'microphone'));
    expect(shown(table, '1')).toBe('ada');
    table.announce(announcement('4', 1, 'ada', 10));
    table.frameShown('4', 10);
    table.announce(announcement('4', 2, 'bob', 99_999));
    table.announce(announcement('4', 3));
    expect(shown(table, '4')).toBeUndefined();
    expect(table.frameShown('4', 99_999)).toBe(false);
  });

  it('ignores outdated generations', () => {
    const table = new SlotTable();
    table.add('4', 'video');
    table.announce(announcement('4', 2, 'bob', 10));
    table.announce(announcement('4', 1, 'ada', 5));
    table.frameShown('4', 10);
    expect(shown(table, '4')).toBe('bob');
  });

  it('keeps an announcement that arrives before the slot', () => {
    const table = new SlotTable();
    table.announce(announcement('9', 1, 'ada', 10));
    table.add('9', 'video');
    table.frameShown('9', 12);
    expect(table.videoSlotOf('ada', 'camera')).toBe('9');
  });

  it('applies the latest announcement where the browser exposes no timestamps', () => {
    const table = new SlotTable();
    table.add('4', 'video');
    table.announce(announcement('4', 1, 'ada', 10));
    table.frameShown('4', undefined);
    expect(shown(table, '4')).toBe('ada');
  });

  it('prefers the slot that is not about to switch when two show the same participant', () => {
    const table = new SlotTable();
    table.add('4', 'video');
    table.add('5', 'video');
    table.announce(announcement('4', 1, 'ada', 10));
    table.frameShown('4', 10);
    table.announce(announcement('4', 2, 'bob', 500));
    table.announce(announcement('5', 1, 'ada', 10));
    table.frameShown('5', 10);
    expect(table.videoSlotOf('ada', 'camera')).toBe('5');
  });

  it('applies a late announcement at once when its frame is already shown', () => {
    const table = new SlotTable();
    table.add('4', 'video');
    table.announce(announcement('4', 1, 'ada', 1000));
    table.frameShown('4', 1000);
    table.frameShown('4', 94_000);
    table.announce(announcement('4', 2, 'bob', 91_000));
    expect(shown(table, '4')).toBe('bob');
  });

  describe('with CSRCs', () => {
    const ADA = 'participant_0000000000000000000000000000000a';
    const BOB = 'participant_0000000000000000000000000000000b';
    const CYD = 'participant_0000000000000000000000000000000c';

    function tableShowing(participant: string, rtp: number): SlotTable {
      const table = new SlotTable();
      table.add('4', 'video');
      table.announce(announcement('4', 1, participant, rtp));
      table.frameShown('4', rtp);
      return table;
    }
    const frozen = (table: SlotTable): boolean | undefined => table.view()[0]?.frozen;
    const csrcChanged = (table: SlotTable, participant: string, rtp: number): void =>
      table.csrcChanged('4', csrcOf(participant), participant, rtp);

    it('switches before the announcement arrives, and applies its source then', () => {
      const table = tableShowing(ADA, 1000);
      csrcChanged(table, ADA, 2000);
      expect(frozen(table)).toBe(false);
      csrcChanged(table, BOB, 91_000);
      expect(frozen(table)).toBe(true);
      expect(table.frameShown('4', 88_000)).toBe(false);
      expect(table.frameShown('4', 91_000)).toBe(true);
      expect(shown(table, '4')).toBe(BOB);
      table.announce(announcement('4', 2, BOB, 91_000, 'screen'));
      expect(frozen(table)).toBe(false);
      expect(table.videoSlotOf(BOB, 'screen')).toBe('4');
    });

    it('orders unannounced participants by timestamp', () => {
      const table = tableShowing(ADA, 1000);
      table.announce(announcement('4', 2, BOB, 2000));
      table.announce(announcement('4', 4, ADA, 4000));
      csrcChanged(table, BOB, 2003);
      csrcChanged(table, CYD, 3000);
      csrcChanged(table, ADA, 4000);
      for (const [at, participant] of [
        [1900, ADA],
        [2003, BOB],
        [3000, CYD],
        [4000, ADA],
      ] as const) {
        expect(table.participantInFrame('4', at)).toBe(participant);
        table.frameShown('4', at);
        expect(shown(table, '4')).toBe(participant);
      }
    });

    it('ignores late announcements of participants who were replaced', () => {
      const table = tableShowing(ADA, 1000);
      csrcChanged(table, BOB, 2000);
      csrcChanged(table, CYD, 3000);
      table.frameShown('4', 2000);
      table.announce(announcement('4', 2, BOB, 2000));
      expect(frozen(table)).toBe(true);
      table.frameShown('4', 3000);
      expect(shown(table, '4')).toBe(CYD);

      const late = tableShowing(ADA, 1000);
      csrcChanged(late, BOB, 2000);
      csrcChanged(late, CYD, 3000);
      late.frameShown('4', 3000);
      late.announce(announcement('4', 2, BOB, 2000));
      expect(shown(late, '4')).toBe(CYD);
    });

    it('ignores a change that is older than the frame on the screen', () => {
      const table = tableShowing(ADA, 1000);
      table.frameShown('4', 9000);
      csrcChanged(table, BOB, 2000);
      table.frameShown('4', 9033);
      expect(shown(table, '4')).toBe(ADA);
    });

    it('shows a participant who is not in the roster yet as announced, or without a name', () => {
      const announced = tableShowing(ADA, 1000);
      announced.announce(announcement('4', 2, BOB, 2000));
      announced.csrcChanged('4', csrcOf(BOB), undefined, 2000);
      announced.frameShown('4', 2000);
      expect(shown(announced, '4')).toBe(BOB);

      const table = tableShowing(ADA, 1000);
      table.csrcChanged('4', csrcOf(BOB), undefined, 2000);
      expect(frozen(table)).toBe(true);
      table.frameShown('4', 2000);
      expect(shown(table, '4')).toBeUndefined();
      table.announce(announcement('4', 2, BOB, 2000));
      expect(shown(table, '4')).toBe(BOB);
    });
  });
});

describe.each(LONG_GAPS)('a slot that has reported no frame for %d ticks', (gap) => {
  const FRAME = 3000;

  function showingAda(): { table: SlotTable; after: (ticks: number) => number } {
    const [table, after] = [new SlotTable(), rtpClock(1000)];
    table.announce(announcement('4', 1, 'ada', after(0)));
    table.frameShown('4', after(0));
    return { table, after };
  }

  it('switches to an announced source with its first frame', () => {
    const { table, after } = showingAda();
    const start = after(gap);
    table.announce(announcement('4', 2, 'bob', start, 'screen'));
    expect(table.view()[0]).toMatchObject({ shown: { participant: 'ada' }, frozen: true, rtpTimestamp: start });
    table.frameShown('4', start);
    expect(table.videoSlotOf('bob', 'screen')).toBe('4');
  });

  it('follows a change of the CSRC', () => {
    const { table, after } = showingAda();
    table.csrcChanged('4', csrcOf('bob'), 'bob', after(gap));
    expect(shown(table, '4')).toBe('ada');
    table.frameShown('4', after(FRAME));
    expect(shown(table, '4')).toBe('bob');
  });

  it('keeps its pending sources in order', () => {
    const { table, after } = showingAda();
    table.announce(announcement('4', 2, 'bob', after(FRAME)));
    const last = after(gap);
    table.announce(announcement('4', 3, 'cyd', after(FRAME)));
    expect([last, after(0)].map((frame) => table.participantInFrame('4', frame))).toEqual(['bob', 'cyd']);
    table.frameShown('4', after(FRAME));
    expect(table.view()[0]).toMatchObject({ shown: { participant: 'cyd' }, pending: false });
  });
});
