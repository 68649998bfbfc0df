// Sends the encoded frames of a browser again, at their original times.

package main

import (
	"math/rand"
	"sync/atomic"
	"time"

	"github.com/livekit/protocol/livekit"
	lksdk "github.com/livekit/server-sdk-go/v2"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"
	"github.com/pion/webrtc/v4"
)

const (
	// libwebrtc's packets have at most 1,200 bytes with their headers.
	maxPayloadBytes = 1160
	// In -dBov: loud enough to count as speech.
	voiceLevel = 25
)

type capture struct {
	MimeType string
	// The time after which the frames repeat.
	Milliseconds float64
	// The smallest first.
	Layers []layer
}

type layer struct {
	Width, Height uint32
	// It replaces the next frame on request. Decoders then show a wrong picture, but have the usual work.
	Keyframe []byte
	Frames   []frame
}

type frame struct {
	Milliseconds float64
	Data         []byte
}

// tracksOf returns a track for each layer, which starts to send once it is negotiated.
func (class *plan) tracksOf(source string) []*lksdk.LocalTrack {
	from := class.Captures[source]
	if from == nil {
		from = &capture{MimeType: webrtc.MimeTypeVP8, Layers: []layer{{Width: 640, Height: 360}}}
	}
	codec := webrtc.RTPCodecCapability{MimeType: from.MimeType, ClockRate: 90000}
	if source == "microphone" {
		codec.ClockRate, codec.Channels = 48000, 2
	}
	// Real publishers don't send in step.
	start := time.Now().Add(-time.Duration(rand.Float64() * from.Milliseconds * float64(time.Millisecond)))
	var tracks []*lksdk.LocalTrack
	for index, one := range from.Layers {
		wantsKeyframe := new(atomic.Bool)
		wantsKeyframe.Store(true)
		options := []lksdk.LocalTrackOptions{lksdk.WithRTCPHandler(func(packet rtcp.Packet) {
			if _, is := packet.(*rtcp.PictureLossIndication); is {
				wantsKeyframe.Store(true)
			}
		})}
		if len(from.Layers) > 1 {
			size := &livekit.VideoLayer{Quality: livekit.VideoQuality(index), Width: one.Width, Height: one.Height}
			options = append(options, lksdk.WithSimulcast(source, size))
		}
		track := must(lksdk.NewLocalTrack(codec, options...))
		track.OnBind(func() { from.send(one, track, start, wantsKeyframe) })
		tracks = append(tracks, track)
	}
	return tracks
}

func (from *capture) send(one layer, track *lksdk.LocalTrack, start time.Time, wantsKeyframe *atomic.Bool) {
	payloader := map[string]rtp.Payloader{
		webrtc.MimeTypeOpus: &codecs.OpusPayloader{},
		webrtc.MimeTypeVP8:  &codecs.VP8Payloader{EnablePictureID: true},
		webrtc.MimeTypeAV1:  &codecs.AV1Payloader{},
	}[from.MimeType]
	isAudio, sequence, bound := from.MimeType == webrtc.MimeTypeOpus, uint16(0), time.Now()
	var options lksdk.SampleWriteOptions
	if isAudio {
		options.AudioLevel = new(uint8(voiceLevel))
	}
	for round := 0.0; len(one.Frames) > 0; round++ {
		for _, next := range one.Frames {
			milliseconds := round*from.Milliseconds + next.Milliseconds
			due := start.Add(time.Duration(milliseconds * float64(time.Millisecond)))
			if due.Before(bound) {
				continue
			}
			time.Sleep(time.Until(due))
			data := next.Data
			if !isAudio && wantsKeyframe.Swap(false) {
				data = one.Keyframe
			}
			timestamp := uint32(milliseconds*float64(track.Codec().ClockRate)/1000 + 0.5)
			// libwebrtc makes the packets of a frame equally long.
			parts := len(data)/maxPayloadBytes + 1
			payloads := payloader.Payload(uint16(len(data)/parts+8), data)
			for index, payload := range payloads {
				sequence++
				header := rtp.Header{Version: 2, Marker: !isAudio && index == len(payloads)-1, SequenceNumber: sequence, Timestamp: timestamp}
				// A failed write shows as a missing track.
				_ = track.WriteRTP(&rtp.Packet{Header: header, Payload: payload}, &options)
			}
		}
	}
}
