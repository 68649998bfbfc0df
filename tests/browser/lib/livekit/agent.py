"""A `livekit-agents` worker whose agent echoes the audio of the first participant; see ../../livekit-server.mjs."""

import asyncio
import json
import sys

from livekit import rtc
from livekit.agents import Agent, AgentServer, AgentSession, JobContext, JobExecutorType, room_io

server = AgentServer(job_executor_type=JobExecutorType.THREAD, load_fnc=lambda: 0.0, host="127.0.0.1", port=0)
tasks = []


async def play(heard, source):
    async for event in heard:
        await source.capture_frame(event.frame)


@server.rtc_session(agent_name="echo")
async def echo(context: JobContext):
    await context.connect()
    speaker = await context.wait_for_participant()
    # A session without models. It only decides when the conversation is over.
    session = AgentSession(vad=None, turn_handling={"turn_detection": "manual"})
    session.on("close", lambda _: context.shutdown())
    options = room_io.RoomOptions(audio_input=False, audio_output=False)
    await session.start(Agent(instructions=""), room=context.room, room_options=options, record=False)
    source = rtc.AudioSource(48_000, 1)
    track = rtc.LocalAudioTrack.create_audio_track("echo", source)
    await context.room.local_participant.set_name(context.job.metadata)
    await context.room.local_participant.publish_track(track)
    heard = rtc.AudioStream.from_participant(participant=speaker, track_source=rtc.TrackSource.SOURCE_MICROPHONE)
    tasks.append(asyncio.create_task(play(heard, source)))


async def main():
    registered = asyncio.Event()
    server.on("worker_registered", lambda *_: registered.set())
    running = asyncio.create_task(server.run())
    while await asyncio.to_thread(sys.stdin.readline):
        await registered.wait()
        print(json.dumps(len(server.active_jobs)), flush=True)
    await server.aclose()
    await running


asyncio.run(main())
