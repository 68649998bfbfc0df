// Fills a class with people who replay what a browser has sent, on Plenary or on LiveKit's server. The only argument is
// the file of a plan. Each line of input is answered with the number of tracks that have arrived since the previous line.
// docs/contributors/benchmarks/classes.md explains the method.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/livekit/protocol/logger"
	lksdk "github.com/livekit/server-sdk-go/v2"
	"github.com/pion/webrtc/v4"
)

// Joining faster would overload the clients' core.
const joinInterval = 100 * time.Millisecond

type plan struct {
	// "plenary" or "livekit".
	Protocol string
	URL      string
	// By source: microphone, camera or screen.
	Captures map[string]*capture
	People   []person
	// The videos that a page shows, the most important first.
	Tiles []tile
}

type person struct {
	Room, Token string
	// A source without a capture is published, but sends nothing.
	Sources []string
	Watches bool
}

type tile struct {
	Source        string
	Width, Height uint32
}

// arrivals has a flag for each received track, which its packets set.
var arrivals sync.Map

func main() {
	logger.InitFromConfig(&logger.Config{Level: "error"}, "classes")
	lksdk.SetLogger(logger.GetLogger())
	var class plan
	check(json.Unmarshal(must(os.ReadFile(os.Args[1])), &class))
	join := map[string]func(*plan, person) (watch func()){"plenary": joinPlenary, "livekit": joinLiveKit}[class.Protocol]
	var watchers []func()
	for _, one := range class.People {
		if watch := join(&class, one); one.Watches {
			watchers = append(watchers, watch)
		}
		time.Sleep(joinInterval)
	}
	// The last publisher must be known to everyone.
	time.Sleep(time.Second)
	for _, watch := range watchers {
		watch()
		time.Sleep(joinInterval)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		tracks := 0
		for _, hasArrived := range arrivals.Range {
			if hasArrived.(*atomic.Bool).Swap(false) {
				tracks++
			}
		}
		fmt.Println(tracks)
	}
}

func receive(track *webrtc.TrackRemote) {
	var hasArrived atomic.Bool
	arrivals.Store(track, &hasArrived)
	for buffer := make([]byte, 1600); ; hasArrived.Store(true) {
		if _, _, err := track.Read(buffer); err != nil {
			return
		}
	}
}

// assignTiles calls `show` for each tile, with the index of another of the offered sources that fits it.
func assignTiles(tiles []tile, sources []string, show func(index int, on tile)) {
	isShown := make([]bool, len(sources))
	for _, on := range tiles {
		for index, source := range sources {
			if source == on.Source && !isShown[index] {
				isShown[index] = true
				show(index, on)
				break
			}
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
