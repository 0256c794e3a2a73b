# Right: the USB network card of a management controller, which has another MAC address at each boot, is no
# change of the hardware. Nor is a card for which the kernel makes up an address, whatever its name.
nodes:
  pve1: {}
  pve2: {}
new_machine:
  cards:
    - {name: enp2s0, mac: '02:00:00:00:01:1e'}
    - {name: usb0, driver: cdc_ether, is_volatile: true}
    - {name: enp3s0, is_volatile: true}
steps:
  - provd: 'host register 02:00:00:00:01:1e --name new'
  - {provd: host inspect new, boot: true, status: [0]}
  - {provd: host install new --yes --wait, boot: true, status: [0], never: [hardware changed]}
