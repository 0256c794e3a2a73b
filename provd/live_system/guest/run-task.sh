# Runs the task of this machine, with drivers and network. Its exit status is that of the task.
export PATH=/bin
. /functions.sh
. /settings

say "starting"
load_drivers
connect || boot_again "got no address from DHCP on the card $mac"
. "/tasks/$task.sh"
