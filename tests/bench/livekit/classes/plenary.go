// A person in a meeting of Plenary, with the signalling of its client library.

package main

import (
	"log"
	"sync"
	"time"

	"github.com/gorilla/websocket"
	"github.com/pion/interceptor"
	"github.com/pion/interceptor/pkg/report"
	"github.com/pion/interceptor/pkg/twcc"
	"github.com/pion/webrtc/v4"
)

const audioSlots = 3

type fields = map[string]any

type member struct {
	ID     string
	Tracks []struct{ Source string }
}

// message has the fields that are read of any reply or notification.
type message struct {
	Type, Message, Participant, SDP string
	Roster                          []member
	Changes                         []struct{ Member *member }
}

func newPeerConnection() *webrtc.PeerConnection {
	media, interceptors := &webrtc.MediaEngine{}, &interceptor.Registry{}
	check(media.RegisterDefaultCodecs())
	check(webrtc.ConfigureTWCCHeaderExtensionSender(media, interceptors))
	level := webrtc.RTPHeaderExtensionCapability{URI: "urn:ietf:params:rtp-hdrext:ssrc-audio-level"}
	check(media.RegisterHeaderExtension(level, webrtc.RTPCodecTypeAudio))
	check(webrtc.ConfigureSimulcastExtensionHeaders(media))
	check(webrtc.ConfigureNack(media, interceptors))
	// Pion reports on each slot in a datagram of its own. At this interval, that makes as many as Chromium sends.
	interceptors.Add(must(report.NewReceiverInterceptor(report.ReceiverInterval(10 * time.Second))))
	interceptors.Add(must(report.NewSenderInterceptor()))
	arrivals := &feedback{recorder: twcc.NewRecorder(1)}
	settings := webrtc.SettingEngine{BufferFactory: arrivals.newBuffer}
	api := webrtc.NewAPI(webrtc.WithMediaEngine(media), webrtc.WithInterceptorRegistry(interceptors), webrtc.WithSettingEngine(settings))
	pc := must(api.NewPeerConnection(webrtc.Configuration{}))
	go arrivals.send(pc)
	pc.OnTrack(func(track *webrtc.TrackRemote, receiver *webrtc.RTPReceiver) {
		// Sender reports are handled only while they are read.
		go func() {
			for buffer := make([]byte, 1600); ; {
				if _, _, err := receiver.Read(buffer); err != nil {
					return
				}
			}
		}()
		receive(track)
	})
	return pc
}

// createOffer adds the person's tracks and slots, and returns the request.
func createOffer(class *plan, me person, pc *webrtc.PeerConnection) fields {
	for _, source := range me.Sources {
		layers := class.tracksOf(source)
		line := must(pc.AddTransceiverFromTrack(layers[0], webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly}))
		for index, track := range layers {
			track.SetTransceiver(line)
			if index > 0 {
				check(line.Sender().AddEncoding(track))
			}
		}
	}
	for index := range audioSlots + max(4, len(class.Tiles)) {
		kind := webrtc.RTPCodecTypeVideo
		if index < audioSlots {
			kind = webrtc.RTPCodecTypeAudio
		}
		must(pc.AddTransceiverFromKind(kind, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionRecvonly}))
	}
	offer := must(pc.CreateOffer(nil))
	check(pc.SetLocalDescription(offer))
	tracks, slots := []fields{}, []string{}
	for index, line := range pc.GetTransceivers() {
		if index < len(me.Sources) {
			tracks = append(tracks, fields{"mid": line.Mid(), "source": me.Sources[index]})
		} else {
			slots = append(slots, line.Mid())
		}
	}
	return fields{"type": "offer", "sdp": offer.SDP, "tracks": tracks, "slots": slots, "alternatives": true, "bundled_audio": true}
}

func joinPlenary(class *plan, me person) (watch func()) {
	socket, _, err := websocket.DefaultDialer.Dial(class.URL+"/ws", nil)
	check(err)
	requests := 0
	send := func(request fields) {
		requests++
		request["v"], request["id"] = 1, requests
		check(socket.WriteJSON(request))
	}
	show := func(tracks []fields, audio bool) {
		send(fields{"type": "interest", "audio": audio, "video": fields{"mode": "tracks", "tracks": tracks}})
	}
	pc, published := newPeerConnection(), []fields{}
	for _, source := range me.Sources {
		published = append(published, fields{"source": source})
	}
	send(fields{"type": "join", "token": me.Token, "meeting": me.Room})
	show([]fields{}, false)
	send(createOffer(class, me, pc))
	send(fields{"type": "publish", "tracks": published})

	var others sync.Map
	answered := make(chan bool)
	go func() {
		for myID := ""; ; {
			var got message
			check(socket.ReadJSON(&got))
			switch got.Type {
			case "error", "closed":
				log.Fatal(got.Message)
			case "joined":
				myID = got.Participant
			case "answer":
				check(pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: got.SDP}))
				close(answered)
			}
			for _, change := range got.Changes {
				if change.Member != nil {
					got.Roster = append(got.Roster, *change.Member)
				}
			}
			for _, one := range got.Roster {
				if one.ID != myID {
					others.Store(one.ID, one)
				}
			}
		}
	}()
	<-answered
	return func() {
		var owners, sources []string
		for _, other := range others.Range {
			for _, track := range other.(member).Tracks {
				owners, sources = append(owners, other.(member).ID), append(sources, track.Source)
			}
		}
		tracks := []fields{}
		assignTiles(class.Tiles, sources, func(index int, on tile) {
			tracks = append(tracks, fields{"participant": owners[index], "source": on.Source, "width": on.Width, "height": on.Height})
		})
		show(tracks, true)
	}
}
