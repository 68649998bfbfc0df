// Puts a load on any server that speaks LiveKit's protocol, with LiveKit's unmodified Go SDK, and prints one JSON line.
// The credentials are in LIVEKIT_API_KEY and LIVEKIT_API_SECRET. docs/contributors/benchmarks/livekit.md explains the fields.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"github.com/livekit/protocol/logger"
	lksdk "github.com/livekit/server-sdk-go/v2"
)

// How long packets may still arrive after the measurement.
const drainTime = 1500 * time.Millisecond

var (
	url       = flag.String("url", "", "the server's WebSocket URL")
	serverPID = flag.Int("pid", 0, "the server's process")
	rooms     = flag.Int("rooms", 1, "the number of rooms")
	people    = flag.Int("people", 4, "participants per room")
	cameras   = flag.Int("cameras", 1, "participants per room who publish video")
	voices    = flag.Int("voices", 0, "participants per room who publish audio")
	kbps      = flag.Int("kbps", 500, "a camera's bitrate in kbit/s")
	fps       = flag.Int("fps", 30, "a camera's frames per second")
	rate      = flag.Float64("rate", 8, "joins per second")
	settle    = flag.Int("settle", 8, "seconds between the last join and the measurement")
	seconds   = flag.Int("seconds", 8, "the duration of the measurement")
)

func main() {
	flag.Parse()
	logger.InitFromConfig(&logger.Config{Level: "error"}, "load")
	lksdk.SetLogger(logger.GetLogger())
	server, clients := process(*serverPID), process(os.Getpid())

	idleKiB, idleCPU := server.anonymousKiB(), server.cpuSeconds()
	joinAll()
	joinCPU := server.cpuSeconds() - idleCPU
	time.Sleep(time.Duration(*settle) * time.Second)
	// A garbage collection holds the clients' core for over 100 ms, which would decide the p99 of the delays.
	debug.SetGCPercent(-1)
	runtime.GC()

	serverBefore, clientsBefore := server.cpuSeconds(), clients.cpuSeconds()
	isMeasuring.Store(true)
	time.Sleep(time.Duration(*seconds) * time.Second)
	isMeasuring.Store(false)
	serverCPU, clientsCPU := server.cpuSeconds()-serverBefore, clients.cpuSeconds()-clientsBefore
	time.Sleep(drainTime)

	participants, duration := float64(*rooms**people), float64(*seconds)
	delivered := float64(audio.received.Load() + video.received.Load())
	expectedTracks := *rooms * (*cameras + *voices) * (*people - 1)
	err := json.NewEncoder(os.Stdout).Encode(map[string]any{
		"us":          roundToTenth(serverCPU * 1e6 / max(1, delivered)),
		"pps":         int(delivered / duration),
		"KiB":         int((server.anonymousKiB() - idleKiB) / participants),
		"cpu%":        int(100 * serverCPU / duration),
		"gen%":        int(100 * clientsCPU / duration),
		"join_cpu_ms": roundToTenth(1000 * joinCPU / participants),
		"audio%":      audio.deliveredPercent(*people - 1),
		"video%":      video.deliveredPercent(*people - 1),
		"audio_ms":    audio.delays.medianAndP99(),
		"video_ms":    video.delays.medianAndP99(),
		"join_ms":     joinTimes.medianAndP99(),
		"first_ms":    firstPacketTimes.medianAndP99(),
		"tracks":      fmt.Sprint(reportedTracks.Load(), "/", expectedTracks),
		"failed":      failures.Load(),
		"dropped":     disconnects.Load(),
		"error":       firstError,
	})
	if err != nil {
		log.Fatal(err)
	}
}

// joinAll fills the rooms in turn, and returns when everyone has joined or failed.
func joinAll() {
	var joining sync.WaitGroup
	for index := range *people {
		for room := range *rooms {
			joining.Go(func() {
				if err := join(room, index); err != nil && failures.Add(1) == 1 {
					firstError = err.Error()
				}
			})
			time.Sleep(time.Duration(float64(time.Second) / *rate))
		}
	}
	joining.Wait()
}
