// Transport-wide feedback as Chromium sends it. Pion's own covers only the packets that have been read from a track, so
// the server would see loss where there is none, and react to it.

package main

import (
	"io"
	"math/rand"
	"sync"
	"time"

	"github.com/pion/interceptor/pkg/twcc"
	"github.com/pion/rtp"
	"github.com/pion/transport/v5/packetio"
	"github.com/pion/webrtc/v4"
)

const (
	feedbackInterval = 50 * time.Millisecond
	// Pion numbers header extensions in the order in which they are registered.
	transportSequenceID = 1
)

type feedback struct {
	sync.Mutex
	recorder *twcc.Recorder
}

// plainBuffer makes Pion's buffer an io.ReadWriteCloser, by leaving out the attributes of packets.
type plainBuffer struct {
	*packetio.Buffer
}

func (buffer plainBuffer) Read(packet []byte) (int, error) {
	size, _, err := buffer.Buffer.Read(packet, nil)
	return size, err
}

func (buffer plainBuffer) Write(packet []byte) (int, error) {
	return buffer.Buffer.Write(packet, nil)
}

// recordingBuffer gets the packets of one stream as soon as they are decrypted.
type recordingBuffer struct {
	plainBuffer
	feedback *feedback
}

var started = time.Now()

func (f *feedback) newBuffer(kind packetio.BufferPacketType, _ uint32) io.ReadWriteCloser {
	buffer := plainBuffer{packetio.NewBuffer()}
	if kind == packetio.RTCPBufferPacket {
		return buffer
	}
	return recordingBuffer{buffer, f}
}

func (buffer recordingBuffer) Write(packet []byte) (int, error) {
	var header rtp.Header
	var extension rtp.TransportCCExtension
	if _, err := header.Unmarshal(packet); err == nil && extension.Unmarshal(header.GetExtension(transportSequenceID)) == nil {
		buffer.feedback.Lock()
		buffer.feedback.recorder.Record(header.SSRC, extension.TransportSequence, time.Since(started).Microseconds())
		buffer.feedback.Unlock()
	}
	return buffer.plainBuffer.Write(packet)
}

func (f *feedback) send(pc *webrtc.PeerConnection) {
	time.Sleep(time.Duration(rand.Int63n(int64(feedbackInterval))))
	for range time.Tick(feedbackInterval) {
		f.Lock()
		packets := f.recorder.BuildFeedbackPacket()
		f.Unlock()
		if len(packets) > 0 {
			check(pc.WriteRTCP(packets))
		}
	}
}
