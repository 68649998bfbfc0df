// The arrangement of the stage, from the call's state, the stage's size and the shapes of the videos.
import { spotlights } from '@plenary/client';
import { SvelteMap } from 'svelte/reactivity';

import type { Call } from '../call.svelte';
import { SIDEWAYS } from '../panels/sheet';
import { arrange } from './arrangement';
import { WIDESCREEN, type Area } from './layout';
import { NO_SEATS } from './seats';
import type { Tile } from './tiles';

/** The minimum stage height for showing tiles. An open panel can leave too little height to show a face. */
const MIN_HEIGHT_PX = 48;
const NONE: Area = { width: 0, height: 0 };
/** The layers of a video differ in shape by rounding. A smaller relative change doesn't move the tiles. */
const MIN_RATIO_CHANGE = 0.02;
/** An empty tile for the view that is built before the join, because a page takes longest to build its first tile. */
const PLACEHOLDER: Tile = {
  key: '',
  participant: '',
  source: 'camera',
  name: '',
  self: false,
  muted: false,
  reconnecting: false,
};
const PLACEHOLDER_AREA: Area = { width: 640, height: 360 };

export class StageLayout {
  area = $state.raw(NONE);
  /** Not reactive: it only carries the places from one arrangement to the next. */
  #seats = NO_SEATS;
  readonly arrangement = $derived.by(() => {
    const { view, roster, webinar, permissions, isJoined } = this.call;
    const [tiles, area] = isJoined ? [this.call.tiles, this.area] : [[PLACEHOLDER], PLACEHOLDER_AREA];
    const { layout, speaker, recent, page, shares, maximized, front } = view;
    const large = [...view.pins, ...spotlights(roster.participants).map(({ id }) => `${id}/camera`)];
    const unlisted = webinar.hasStage ? 0 : roster.count - roster.participants.size;
    const isListener = roster.self?.role === 'attendee' && roster.self.breakout_room === undefined;
    // A webinar's stage has only speakers, who get equal tiles.
    const isLecture = isListener && !webinar.isWebinar && permissions.settings.denied.includes('join_unmuted');
    const arrangement = arrange(
      {
        tiles,
        unlisted,
        large,
        layout,
        isLecture,
        front,
        isSideways: SIDEWAYS.current,
        speaker,
        recent,
        seats: this.#seats,
        page,
        shares,
        maximized,
        ratioOf: (tile) => this.ratioOf(tile),
      },
      area.height < MIN_HEIGHT_PX ? NONE : area,
    );
    this.#seats = isJoined ? arrangement.seats : NO_SEATS;
    return arrangement;
  });
  /** The aspect ratios of the videos: remote ones by slot key, local ones by tile key. */
  readonly #ratios = new SvelteMap<string, number>();

  constructor(private readonly call: Call) {}

  /** The aspect ratio of a tile's video; undefined if the tile shows none. */
  ratioOf(tile: Tile): number | undefined {
    const key = tile.self ? this.ownVideo(tile) && tile.key : this.call.slotOf(tile.participant, tile.source);
    return key === undefined ? undefined : (this.#ratios.get(key) ?? WIDESCREEN);
  }

  setRatio(key: string, ratio: number): void {
    // A video without frames has the ratio NaN, which fails this comparison.
    if (Math.abs(ratio / (this.#ratios.get(key) ?? WIDESCREEN) - 1) > MIN_RATIO_CHANGE) this.#ratios.set(key, ratio);
  }

  ownVideo({ self, source, more }: Tile): MediaStreamTrack | undefined {
    const { screen, media } = this.call.devices;
    if (!self || more !== undefined) return undefined;
    return source === 'screen' ? screen.video : media.cameraOn ? media.camera : undefined;
  }
}
