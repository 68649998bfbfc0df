"""A participant with Python's `livekit`; see ../livekit.mjs."""

import asyncio
import contextlib
import json
import os
import sys
from collections import defaultdict

import numpy as np
from livekit import rtc

WIDTH, HEIGHT, RATE = 160, 90, 16_000
URL, TOKEN, COLOURS, CONNECTIONS = sys.argv[1], sys.argv[2], json.loads(sys.argv[3]), int(sys.argv[4])
heard = defaultdict(lambda: {"frames": 0, "wrong": 0, "loud": 0, "greetings": 0})
tasks = []


async def receive(track, name):
    if track.kind == rtc.TrackKind.KIND_AUDIO:
        async for event in rtc.AudioStream(track, sample_rate=RATE, frame_size_ms=250):
            heard[name]["loud"] += int(np.frombuffer(event.frame.data, np.int16).max() > 500)
        return
    async for event in rtc.VideoStream(track, format=rtc.VideoBufferType.RGBA):
        at = (event.frame.height // 2 * event.frame.width + 8) * 4
        pixel = np.array(event.frame.data[at : at + 3], dtype=int)
        distances = {one: np.sum((pixel - colour) ** 2) for one, colour in COLOURS.items()}
        if pixel.sum() >= 20:
            heard[name]["frames"] += 1
            heard[name]["wrong"] += int(min(distances, key=distances.get) != name)


def count_packet(packet):
    if packet.participant is not None and packet.data.decode() == packet.participant.name:
        heard[packet.participant.name]["greetings"] += 1


async def play(name, camera, microphone):
    picture = bytes([*COLOURS[name], 255]) * (WIDTH * HEIGHT)
    tone = (8000 * np.sin(np.arange(RATE // 4) * 2 * np.pi * 440 / RATE)).astype(np.int16)
    while True:
        camera.capture_frame(rtc.VideoFrame(WIDTH, HEIGHT, rtc.VideoBufferType.RGBA, picture))
        await microphone.capture_frame(rtc.AudioFrame(tone.tobytes(), RATE, 1, len(tone)))


async def greet(me):
    while True:
        # Sending fails while the client reconnects.
        with contextlib.suppress(Exception):
            await me.publish_data(me.name)
        await asyncio.sleep(0.5)


async def main():
    room = rtc.Room()
    reconnected = asyncio.Event()
    room.on("reconnected", reconnected.set)
    room.on("data_received", count_packet)
    room.on("track_subscribed", lambda track, _, sender: tasks.append(asyncio.create_task(receive(track, sender.name))))
    await room.connect(URL, TOKEN, rtc.RoomOptions(single_peer_connection=CONNECTIONS == 1))
    me = room.local_participant
    camera, microphone = rtc.VideoSource(WIDTH, HEIGHT), rtc.AudioSource(RATE, 1, queue_size_ms=250)

    def publish_camera():
        options = rtc.TrackPublishOptions(source=rtc.TrackSource.SOURCE_CAMERA)
        return me.publish_track(rtc.LocalVideoTrack.create_video_track("camera", camera), options)

    published = await publish_camera()
    options = rtc.TrackPublishOptions(source=rtc.TrackSource.SOURCE_MICROPHONE)
    await me.publish_track(rtc.LocalAudioTrack.create_audio_track("microphone", microphone), options)
    tasks.extend(map(asyncio.create_task, [play(me.name, camera, microphone), greet(me)]))
    while line := await asyncio.to_thread(sys.stdin.readline):
        if line.strip() == "reconnected":
            await reconnected.wait()
        if line.strip() == "republish":
            await me.unpublish_track(published.sid)
            published = await publish_camera()
        print(json.dumps(heard), flush=True)
    await room.disconnect()
    # The SDK's threads would keep the process alive.
    os._exit(0)


asyncio.run(main())
