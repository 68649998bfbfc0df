// Stereo for Opus. Browsers send and play it only when the session description says so (RFC 7587 §6.1), and they have
// no API for it: the SDP has to be changed.

/** Opus parameters: `stereo=1` asks to receive stereo, and `sprop-stereo=1` says that we are likely to send it. */
export type StereoParameter = 'stereo=1' | 'sprop-stereo=1';

/** Adds a parameter to each audio m-line of an offer, in order; `undefined` leaves an m-line mono. */
export function withStereo(offer: string, parameters: (StereoParameter | undefined)[]): string {
  const remaining = [...parameters];
  const addTo = (section: string): string => {
    const parameter = section.startsWith('m=audio') ? remaining.shift() : undefined;
    // Firefox adds `stereo=1` itself.
    const add = (fmtp: string): string =>
      fmtp.split(/[ ;]/u).includes(parameter ?? '') ? fmtp : `${fmtp};${parameter ?? ''}`;
    return parameter === undefined ? section : section.replace(/^a=fmtp:.*useinbandfec=1.*$/mu, add);
  };
  return offer
    .split(/^(?=m=)/m)
    .map(addTo)
    .join('');
}

/**
 * Changes the first audio m-line of an answer, the microphone's, for music: stereo, and no discontinuous transmission,
 * which would replace quiet passages with noise.
 */
export function withMusic(answer: string): string {
  return answer.replace(';usedtx=1', ';stereo=1');
}
