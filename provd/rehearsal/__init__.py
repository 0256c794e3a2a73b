"""The rehearsal of a rebuild: the machine boots the installer, gets no answer file, and comes back.

The host keeps its state. Only a host in `pxe_booted` gets an answer file or an order to erase, and no step
here leads to that state. For the cluster, it is the reboot of `provd.updates`. The reports of the machine are
handled in `provisioning/callbacks/rehearsal_reports.py`.
"""
