# This file works alone, with the image's name in .env beside it: PROVD_IMAGE=REGISTRY/OWNER/provd:latest
# `docker compose up -d` starts provd, and `docker compose exec provd provd sign-in` prints a sign-in link.
# deploy/docs/install.md describes the set-up.
services:
  provd:
    image: ${PROVD_IMAGE?write PROVD_IMAGE=REGISTRY/OWNER/provd:latest into the file .env beside compose.yaml}
    # Only for a checkout, whose .env leaves the name empty. Elsewhere, a missing Dockerfile means that the pull has failed.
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
  # Its full name begins with the name of this directory, or with COMPOSE_PROJECT_NAME from .env.
  state:
