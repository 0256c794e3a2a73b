# provd's Debian package in a container, without root. compose.yaml beside this file builds and starts it.

FROM debian:13-slim AS package
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates python3-venv
WORKDIR /source
COPY README.md requirements.lock .python-version ./
COPY deploy deploy
COPY systemd systemd
COPY static static
COPY provd provd
RUN deploy/debian/build /package

FROM debian:13-slim
# Fixed IDs, which the machine does not use: they own the files in the volume and in /dev/shm.
RUN groupadd --gid 10000 provd \
    && useradd --system --uid 10000 --gid 10000 --home-dir /var/lib/provd --shell /usr/sbin/nologin provd
COPY --from=package /package /package
# Nothing can be installed later, so the image has the fence agents of power strips. Some of them use telnet.
ARG FENCE_AGENTS="fence-agents-apc fence-agents-apc-snmp fence-agents-cdu fence-agents-cyberpower-ssh \
    fence-agents-eaton-snmp fence-agents-eaton-ssh fence-agents-emerson fence-agents-eps fence-agents-ipdu \
    fence-agents-lindy-pdu fence-agents-netio fence-agents-raritan fence-agents-raritan-px3 fence-agents-wti telnet"
# Docker gives capabilities to root only. So Python has the one for UDP ports 67 and 69 in its file.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends /package/*.deb curl libcap2-bin $FENCE_AGENTS \
    && setcap cap_net_bind_service=ep /usr/lib/provd/python/bin/python3 \
    && rm -rf /package /var/lib/apt/lists/*
USER provd
VOLUME /var/lib/provd
# For the socket of the commands, and the record that compose.yaml describes.
ENV RUNTIME_DIRECTORY=/dev/shm/provd
# With a network of its own, provd has to ask in which guest it runs.
ENV PROVD_CONTAINER=1
HEALTHCHECK --start-period=1m CMD ["curl", "-fsS", "--unix-socket", "/dev/shm/provd/provd.sock", "http://localhost/healthz"]
ENTRYPOINT ["provd"]
CMD ["serve"]
