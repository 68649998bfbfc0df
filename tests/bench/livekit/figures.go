// What the participants count and time.

package main

import (
	"encoding/binary"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Each payload ends with a trailer: one byte that marks it as sent during the measurement, and the time of sending.
const (
	trailerBytes = 9
	measuredMark = 0xa5
)

var (
	isMeasuring                           atomic.Bool
	audio, video                          traffic
	joinTimes, firstPacketTimes           durations
	reportedTracks, failures, disconnects atomic.Int64
	firstError                            string
)

// traffic has the packets of one kind that were sent during the measurement.
type traffic struct {
	sent, received atomic.Int64
	delays         durations
}

// stamp writes the trailer of a payload that is about to be sent.
func (t *traffic) stamp(payload []byte) {
	trailer := payload[len(payload)-trailerBytes:]
	binary.BigEndian.PutUint64(trailer[1:], uint64(time.Now().UnixNano()))
	if isMeasuring.Load() {
		trailer[0] = measuredMark
		t.sent.Add(1)
	}
}

// countReceived returns whether the packet is part of the measurement.
func (t *traffic) countReceived(packet []byte) bool {
	trailer := packet[len(packet)-trailerBytes:]
	if trailer[0] != measuredMark {
		return false
	}
	t.received.Add(1)
	t.delays.addSince(time.Unix(0, int64(binary.BigEndian.Uint64(trailer[1:]))))
	return true
}

func (t *traffic) deliveredPercent(subscribers int) float64 {
	expected := float64(t.sent.Load()) * float64(subscribers)
	return roundToTenth(100 * float64(t.received.Load()) / max(1, expected))
}

type durations struct {
	mutex        sync.Mutex
	milliseconds []float64
}

func (d *durations) addSince(start time.Time) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.milliseconds = append(d.milliseconds, float64(time.Since(start).Microseconds())/1000)
}

// medianAndP99 returns nil if there are no values.
func (d *durations) medianAndP99() []float64 {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	values := d.milliseconds
	if len(values) == 0 {
		return nil
	}
	slices.Sort(values)
	return []float64{roundToTenth(values[len(values)/2]), roundToTenth(values[len(values)*99/100])}
}

func roundToTenth(value float64) float64 {
	return math.Round(value*10) / 10
}
