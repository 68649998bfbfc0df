// Synthetic cameras and voices. Their packets have the headers that an SFU reads, but can't be decoded.

package main

import (
	"math/rand"
	"sync/atomic"
	"time"

	"github.com/livekit/protocol/livekit"
	lksdk "github.com/livekit/server-sdk-go/v2"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"
)

const (
	videoClockRate  = 90000
	maxPayloadBytes = 1100

	audioClockRate = 48000
	// 32 kbit/s in frames of 20 ms.
	voiceInterval = 20 * time.Millisecond
	voiceSamples  = 960
	voiceBytes    = 80
	// In -dBov: loud enough to count as speech.
	voiceLevel = 25
	// RFC 6716 §3.1: one full-band mono frame of 20 ms.
	opusTOC = 0x78
)

// RFC 6386 §9.1: the frame tag, the start code, and a size of 640×360.
var vp8KeyframeHeader = []byte{0x10, 0x02, 0x00, 0x9d, 0x01, 0x2a, 0x80, 0x02, 0x68, 0x01}

func publishCamera(room *lksdk.Room) error {
	var wantsKeyframe atomic.Bool
	onRTCP := func(packet rtcp.Packet) {
		switch packet.(type) {
		case *rtcp.PictureLossIndication, *rtcp.FullIntraRequest:
			wantsKeyframe.Store(true)
		}
	}
	codec := webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeVP8, ClockRate: videoClockRate}
	track, err := lksdk.NewLocalTrack(codec, lksdk.WithRTCPHandler(onRTCP))
	if err != nil {
		return err
	}
	track.OnBind(func() { sendVideo(track, &wantsKeyframe) })
	options := lksdk.TrackPublicationOptions{Name: "camera", Source: livekit.TrackSource_CAMERA, VideoWidth: 640, VideoHeight: 360}
	_, err = room.LocalParticipant.PublishTrack(track, &options)
	return err
}

func sendVideo(track *lksdk.LocalTrack, wantsKeyframe *atomic.Bool) {
	stagger(33)
	frameBytes := *kbps * 1000 / 8 / *fps
	parts := (frameBytes + maxPayloadBytes - 1) / maxPayloadBytes
	sequence, frame := uint16(1), 0
	for range time.Tick(time.Second / time.Duration(*fps)) {
		isKeyframe := wantsKeyframe.Swap(false) || frame == 0
		timestamp := uint32(frame * videoClockRate / *fps)
		// Real frames differ in size. Equal ones would let a server send those of several cameras with one GSO call.
		partBytes := frameBytes / parts * (85 + rand.Intn(31)) / 100
		for part := range parts {
			header := rtp.Header{Version: 2, Marker: part == parts-1, SequenceNumber: sequence, Timestamp: timestamp}
			payload := vp8Payload(partBytes, frame, part == 0, isKeyframe)
			video.stamp(payload)
			// A failed write shows as a missing packet.
			_ = track.WriteRTP(&rtp.Packet{Header: header, Payload: payload}, nil)
			sequence++
		}
		frame++
	}
}

func vp8Payload(length, frame int, startsFrame, isKeyframe bool) []byte {
	payload := make([]byte, length)
	// RFC 7741 §4.2: a descriptor with a picture ID of 15 bits. The tag of an interframe follows.
	copy(payload, []byte{0x80, 0x80, 0x80 | byte(frame>>8), byte(frame), 0x11})
	if startsFrame {
		payload[0] |= 0x10
		if isKeyframe {
			copy(payload[4:], vp8KeyframeHeader)
		}
	}
	return payload
}

func publishVoice(room *lksdk.Room) error {
	codec := webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeOpus, ClockRate: audioClockRate, Channels: 2}
	track, err := lksdk.NewLocalTrack(codec)
	if err != nil {
		return err
	}
	track.OnBind(func() { sendAudio(track) })
	options := lksdk.TrackPublicationOptions{Name: "voice", Source: livekit.TrackSource_MICROPHONE}
	_, err = room.LocalParticipant.PublishTrack(track, &options)
	return err
}

func sendAudio(track *lksdk.LocalTrack) {
	stagger(20)
	frame, level := 1, uint8(voiceLevel)
	for range time.Tick(voiceInterval) {
		header := rtp.Header{Version: 2, SequenceNumber: uint16(frame), Timestamp: uint32(frame * voiceSamples)}
		payload := make([]byte, voiceBytes)
		payload[0] = opusTOC
		audio.stamp(payload)
		_ = track.WriteRTP(&rtp.Packet{Header: header, Payload: payload}, &lksdk.SampleWriteOptions{AudioLevel: &level})
		frame++
	}
}

// stagger waits for a random time, because real publishers don't send in step.
func stagger(maxMilliseconds int) {
	time.Sleep(time.Duration(rand.Intn(maxMilliseconds)) * time.Millisecond)
}
