// An application made of LiveKit's stock conference component.
import '@livekit/components-styles';

import { LiveKitRoom, VideoConference } from '@livekit/components-react';
import { Room } from 'livekit-client';
import { createElement } from 'react';
import { createRoot } from 'react-dom/client';

window.start = ({ url, token, options: more }) => {
  const options = { adaptiveStream: true, videoCaptureDefaults: { resolution: { width: 320, height: 180, frameRate: 10 } }, ...more };
  const room = (window.room = new Room(options));
  const properties = { serverUrl: url, token, audio: true, video: true, room, 'data-lk-theme': 'default', style: { height: '100vh' } };
  createRoot(document.body.appendChild(document.createElement('div'))).render(createElement(LiveKitRoom, properties, createElement(VideoConference)));
};
