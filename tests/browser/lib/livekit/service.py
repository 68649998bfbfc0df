"""Makes the calls of `livekit-api` that arrive as lines of JSON, in protobuf; see ../../livekit-server.mjs."""

import asyncio
import json
import sys

from google.protobuf.json_format import MessageToDict, ParseDict
from livekit import api


async def answer(server, method, kind, request):
    if method == "verify":
        return MessageToDict(api.WebhookReceiver(api.TokenVerifier()).receive(request["body"], request["token"]))
    try:
        response = await getattr(server.room, method)(ParseDict(request, getattr(api, kind)()))
        return None if response is None else MessageToDict(response)
    except api.TwirpError as error:
        return {"error": error.code}


async def main():
    async with api.LiveKitAPI() as server:
        while line := await asyncio.to_thread(sys.stdin.readline):
            print(json.dumps(await answer(server, *json.loads(line))), flush=True)


asyncio.run(main())
