# The image of a node, for `buildah build` and `docker build`. The build context is the unpacked tarball of a release,
# which contains this file. The base must be Debian or Ubuntu, with a glibc as new as the binary needs.
ARG BASE=debian:bookworm-slim
FROM ${BASE}

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      ca-certificates curl ffmpeg fonts-noto-cjk fonts-noto-core libcap2-bin tzdata \
 && apt-get clean \
 && rm -rf /var/lib/apt/lists/* \
 && groupadd --gid 10001 plenary \
 && useradd --uid 10001 --gid plenary --home-dir /var/lib/plenary --no-log-init plenary \
 && install -d -o plenary -g plenary -m 700 /var/lib/plenary

COPY *LICEN* /usr/share/doc/plenary/
COPY plenary /usr/bin/plenary
# The file capability lets the user bind ports 443 and 80, also on the host's network.
RUN setcap cap_net_bind_service=+ep /usr/bin/plenary

LABEL org.opencontainers.image.title="Plenary" \
      org.opencontainers.image.description="Video meetings on a cluster of identical nodes"
ENV PLENARY__DATA_DIR=/var/lib/plenary
# Kubernetes can verify only a numeric user to be non-root.
USER 10001:10001
VOLUME /var/lib/plenary
EXPOSE 80 443 4500 4510/udp 4511/udp 4520 4520/udp 5060 5060/udp 5061
HEALTHCHECK --interval=10s --timeout=5s --start-period=1m \
  CMD ["curl", "--fail", "--silent", "--noproxy", "*", "http://127.0.0.1:4500/readyz"]
# The node drains for `drain_seconds` after this signal, so give it 60 seconds to stop.
STOPSIGNAL SIGTERM
ENTRYPOINT ["plenary"]
CMD ["node"]
