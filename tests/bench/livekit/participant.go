// One participant, who joins a room and reads all its tracks.

package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"sync"
	"time"

	lksdk "github.com/livekit/server-sdk-go/v2"
	"github.com/pion/webrtc/v4"
)

const (
	// Shorter packets, and those with padding, are the server's bandwidth probes.
	minMediaBytes = 60
	rtpPaddingBit = 0x20
	// How many sequence numbers are remembered, so that a retransmitted packet counts once.
	duplicateWindow = 1024
)

// join connects a participant. The first ones of each room publish.
func join(roomIndex, index int) error {
	start := time.Now()
	recordFirstPacket := sync.OnceFunc(func() { firstPacketTimes.addSince(start) })
	countDisconnect := func() { disconnects.Add(1) }
	callback := &lksdk.RoomCallback{OnDisconnected: countDisconnect, OnReconnecting: countDisconnect}
	callback.OnTrackSubscribed = func(track *webrtc.TrackRemote, _ *lksdk.RemoteTrackPublication, _ *lksdk.RemoteParticipant) {
		reportedTracks.Add(1)
		kind := &audio
		if track.Kind() == webrtc.RTPCodecTypeVideo {
			kind = &video
		}
		onPacket := func() {}
		// The first participant enters an empty room, and so would measure the wait for the second.
		if index > 0 && (kind == &video || *cameras == 0) {
			onPacket = recordFirstPacket
		}
		go receive(track, kind, onPacket)
	}

	info := lksdk.ConnectInfo{
		APIKey:              os.Getenv("LIVEKIT_API_KEY"),
		APISecret:           os.Getenv("LIVEKIT_API_SECRET"),
		RoomName:            fmt.Sprint("room", roomIndex),
		ParticipantIdentity: fmt.Sprint("p", roomIndex, "-", index),
	}
	room, err := lksdk.ConnectToRoom(*url, info, callback, lksdk.WithDisableRegionDiscovery(), lksdk.WithConnectTimeout(30*time.Second))
	if err != nil {
		return err
	}
	joinTimes.addSince(start)

	if index < *cameras {
		if err := publishCamera(room); err != nil {
			return err
		}
	}
	if index < *voices {
		return publishVoice(room)
	}
	return nil
}

// receive counts a track's packets until it ends. It doesn't parse them, to save the clients' CPU time.
func receive(track *webrtc.TrackRemote, kind *traffic, onPacket func()) {
	buffer := make([]byte, 1600)
	var seen [duplicateWindow]uint16
	for {
		length, _, err := track.Read(buffer)
		if err != nil {
			return
		}
		packet := buffer[:length]
		if length < minMediaBytes || packet[0]&rtpPaddingBit != 0 {
			continue
		}
		onPacket()
		sequence := binary.BigEndian.Uint16(packet[2:])
		if seen[sequence%duplicateWindow] != sequence && kind.countReceived(packet) {
			seen[sequence%duplicateWindow] = sequence
		}
	}
}
