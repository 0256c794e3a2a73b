# deploy/docs/install.md describes the set-up. `docker compose up -d` builds the image and starts provd.
# `docker compose logs` has the sign-in link.
services:
  provd:
    image: provd
    build:
      context: ../..
      dockerfile: deploy/container/Dockerfile
    restart: unless-stopped
    # DHCP needs the broadcasts of the LAN.
    network_mode: host
    # In the machine's /dev/shm, provd records which database it used last. The record outlives the container, but
    # not a restart of the machine. Without it, each start pauses running operations.
    ipc: host
    volumes:
      # May be empty: settings from the dashboard are in the database.
      - ./config:/etc/provd:ro
      - state:/var/lib/provd
    read_only: true
    tmpfs: /tmp
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]

volumes:
  state:
