// Cameras for the screenshots. They show drawn figures, so that the docs need no photos of people.

export const FIGURES = {
  Ada: { wall: '#ead9c6', behind: ['window', 'plant'], skin: '#e9b58f', hair: '#6b3a22', style: 'long', shirt: '#2f7f86' },
  Bob: { wall: '#c5d6e4', behind: ['picture', 'shelf'], skin: '#8d5a3b', hair: '#1f1a18', style: 'short', shirt: '#e3a63b' },
  Cleo: { wall: '#d3e2cc', behind: ['window', 'shelf'], skin: '#b97d55', hair: '#2b1d1a', style: 'curly', shirt: '#c9524b' },
  Dan: { wall: '#ddd5ea', behind: ['picture', 'plant'], skin: '#f3c9a8', hair: '#b07a35', style: 'short', shirt: '#39507f' },
  Eve: { wall: '#f0d2cb', behind: ['picture', 'shelf'], skin: '#dba67b', hair: '#23202a', style: 'bun', shirt: '#6b56a3' },
  Finn: { wall: '#c8e1de', behind: ['window', 'plant'], skin: '#efbf9d', hair: '#8d8f96', style: 'short', shirt: '#44714d' },
};

const BACKGROUNDS = {
  window: `<rect x="40" y="35" width="150" height="170" rx="6" fill="#bfe3f7" stroke="#fff" stroke-width="10"/>
    <circle cx="150" cy="80" r="20" fill="#ffe9a8"/><path d="M45 200v-30q40-45 80-10t60-15v55z" fill="#8cc59a"/>
    <path d="M115 35v170M40 120h150" stroke="#fff" stroke-width="6"/>`,
  shelf: `<path d="M455 130h160M455 225h160" stroke="#8a6748" stroke-width="9"/>
    <path d="M475 125V70M535 220v-52M590 220v-45" stroke="#d9695f" stroke-width="16"/>
    <path d="M493 125V60M553 220v-60" stroke="#3f6d9b" stroke-width="16"/>
    <path d="M511 125V76M571 220v-50" stroke="#f2c261" stroke-width="16"/><circle cx="570" cy="105" r="20" fill="#fff9"/>`,
  plant: `<path d="M545 290q-65-50-55-125 50 40 55 125q-25-100 10-170 25 80-10 170q10-80 65-105 0 70-65 105" fill="#3f8f63"/>
    <path d="M508 285h76l-10 75h-56z" fill="#c9784f"/>`,
  picture: `<rect x="45" y="55" width="135" height="100" fill="#fdf3e1" stroke="#5b4a3f" stroke-width="7"/>
    <path d="M55 145l38-55 24 32 18-20 35 43z" fill="#6d93b8"/><circle cx="150" cy="82" r="11" fill="#ee9a62"/>`,
};

/** The part of each hairstyle that is behind the head. */
const HAIR = {
  short: '',
  long: '<path d="M246 150a74 80 0 0 1 148 0l10 135H236z"/>',
  bun: '<circle cx="320" cy="62" r="30"/>',
  curly: '<circle cx="320" cy="138" r="88"/>',
};

/** Returns the URL of an image that shows a figure with these colours in a room. */
export function drawing({ wall, behind, skin, hair, style, shirt }) {
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="640" height="360">
    <rect width="640" height="360" fill="${wall}"/>${behind.map((name) => BACKGROUNDS[name]).join('')}
    <g fill="${hair}">${HAIR[style]}</g><path d="M180 360q0-105 105-108h70q105 3 105 108z" fill="${shirt}"/>
    <path d="M294 200h52v54q-26 36-52 0z" fill="${skin}"/><path d="M294 200h52v34q-26 16-52 0z" fill="#0002"/>
    <g fill="${skin}"><ellipse cx="320" cy="156" rx="58" ry="70"/><ellipse cx="320" cy="162" rx="67" ry="15"/></g>
    <path d="M259 155c-14-105 136-105 122 0q-8-30-30-42-40 24-78 14z" fill="${hair}"/></svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}

/** In the page: adds `camera(src)`, which returns a track that shows an image, and uses `own` as the page's camera. */
export function installCameras(own) {
  window.camera = async (src) => {
    const image = Object.assign(new Image(), { src });
    await image.decode();
    const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 360 });
    setInterval(() => canvas.getContext('2d').drawImage(image, 0, 0), 500);
    return canvas.captureStream().getVideoTracks()[0];
  };
  window.microphone = () => new AudioContext().createMediaStreamDestination().stream.getAudioTracks()[0];
  navigator.mediaDevices.getUserMedia = async ({ audio, video }) =>
    new MediaStream([...(audio ? [window.microphone()] : []), ...(video ? [await window.camera(own)] : [])]);
}

/** In the page: joins as each guest with the client library, which needs far less CPU time than a web client for each. */
export async function joinGuests([url, drawings]) {
  const { Meeting } = await import('/client/plenary.js');
  window.meetings ??= {};
  for (const [name, src] of drawings) {
    const meeting = (window.meetings[name] = new Meeting(url));
    meeting.subscribe({ audio: false, video: { mode: 'tracks', tracks: [] } });
    await meeting.publish('camera', await window.camera(src));
    if (['Bob', 'Cleo'].includes(name)) await meeting.publish('microphone', window.microphone());
    await meeting.join({ name });
  }
}
