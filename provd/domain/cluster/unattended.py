"""What provd does on connected nodes without asking. The CLI, the dashboard and the manual show this."""

ACCESS = (
    "provd adds a user with an API token that only reads, and an SSH key that is root on every node. "
    "From then on, it does this by itself:"
)
ACTIONS = (
    "It reads the state of nodes, guests, storages and pools, the hardware with its serial numbers, the "
    "loaders for Secure Boot, and the names and sizes of files. Reading a storage activates it.",
    "It runs `apt-get update` every six hours, and mounts the boot partitions for a moment to read the boot "
    "menu.",
    "It backs up the configuration of each node daily, encrypted in its database. That includes secrets: "
    "`/etc`, cluster keys, disk keys, and small files in `/root` and `/home`.",
    "It renews its API token if that has an expiry date.",
    "It stores backups of itself on the nodes and installs scheduled updates, once you turn these on.",
    "It finishes or undoes what you have started: it installs missed packages, resets temporary guest "
    "options, removes test VMs and the access of a former provd, protects old volumes after a rescue, "
    "puts replication jobs and HA states back, and after a failed boot keeps the quorum and brings the node "
    "back with its guests.",
)
LIMIT = (
    "provd installs, reboots and erases only for an operation that you confirm or schedule. The same holds "
    "for changes to guests, volumes, jobs, HA and votes."
)
