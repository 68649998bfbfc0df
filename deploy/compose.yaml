# One node with HTTPS, on a server whose DNS name is DOMAIN:
#   DOMAIN=meet.example.org docker compose up --detach
# A container can't raise the limits for socket buffers, so set them on the host, and in /etc/sysctl.d:
#   sysctl -w net.core.rmem_max=4194304 net.core.wmem_max=4194304
name: plenary

services:
  plenary:
    image: ${IMAGE:-plenary}
    command: [node, --init-or-resume, --domain, "${DOMAIN:?set DOMAIN to the DNS name of this server}"]
    # WebRTC needs the machine's own addresses, and one UDP port for each media worker.
    network_mode: host
    volumes:
      - data:/var/lib/plenary
    restart: unless-stopped
    # Must exceed `drain_seconds` plus the time to shut down.
    stop_grace_period: 60s
    healthcheck:
      test: [CMD, curl, --fail, --silent, --noproxy, "*", "http://127.0.0.1:4500/readyz"]
      interval: 10s
      start_period: 1m
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]

volumes:
  data:
