// Counts what a client receives from each participant.

export function counters(colours) {
  const heard = {};
  const from = (name) => (heard[name] ??= { frames: 0, wrong: 0, loud: 0, greetings: 0 });
  const nearest = (pixel) => {
    const distance = (name) => colours[name].reduce((sum, value, at) => sum + (value - pixel[at]) ** 2, 0);
    return Object.keys(colours).reduce((best, name) => (distance(name) < distance(best) ? name : best));
  };
  return {
    heard,
    from,
    countFrame(name, pixel) {
      // Decoders show black before the first frame.
      if (pixel[0] + pixel[1] + pixel[2] < 20) return;
      from(name).frames += 1;
      if (nearest(pixel) !== name) from(name).wrong += 1;
    },
    countPacket(payload, { name } = {}) {
      if (new TextDecoder().decode(payload) === name) from(name).greetings += 1;
    },
  };
}
