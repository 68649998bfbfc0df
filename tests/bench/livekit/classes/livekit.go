// A person in a room of LiveKit's server.

package main

import (
	"github.com/livekit/protocol/livekit"
	lksdk "github.com/livekit/server-sdk-go/v2"
	"github.com/pion/webrtc/v4"
)

var trackSources = map[string]livekit.TrackSource{
	"microphone": livekit.TrackSource_MICROPHONE,
	"camera":     livekit.TrackSource_CAMERA,
	"screen":     livekit.TrackSource_SCREEN_SHARE,
}

func joinLiveKit(class *plan, me person) (watch func()) {
	callback := &lksdk.RoomCallback{}
	callback.OnTrackSubscribed = func(track *webrtc.TrackRemote, _ *lksdk.RemoteTrackPublication, _ *lksdk.RemoteParticipant) {
		go receive(track)
	}
	room := must(lksdk.ConnectToRoomWithToken(class.URL, me.Token, callback, lksdk.WithDisableRegionDiscovery(), lksdk.WithAutoSubscribe(false)))
	for _, source := range me.Sources {
		options := &lksdk.TrackPublicationOptions{Name: source, Source: trackSources[source]}
		if tracks := class.tracksOf(source); len(tracks) > 1 {
			must(room.LocalParticipant.PublishSimulcastTrack(tracks, options))
		} else {
			must(room.LocalParticipant.PublishTrack(tracks[0], options))
		}
	}
	return func() {
		var offered []*lksdk.RemoteTrackPublication
		var sources []string
		for _, other := range room.GetRemoteParticipants() {
			for source, number := range trackSources {
				if publication, is := other.GetTrackPublication(number).(*lksdk.RemoteTrackPublication); is {
					offered, sources = append(offered, publication), append(sources, source)
				}
			}
		}
		assignTiles(append([]tile{{Source: "microphone"}}, class.Tiles...), sources, func(index int, on tile) {
			check(offered[index].SetSubscribed(true))
			if on.Width > 0 {
				offered[index].SetVideoDimensions(on.Width, on.Height)
			}
		})
	}
}
