"""What owners do with sources, packages, kernels and drivers. All changes can be combined, in this order."""

from components.nodes.change import Change
from components.nodes.stand_ins import KERNEL

NO_SUBSCRIPTION = Change(
    "no-subscription",
    """cd /etc/apt/sources.list.d
    free='s|https://enterprise|http://download|; s|enterprise|no-subscription|'
    case $(pick disable delete edit) in
        disable)
            sed "$free" pve-enterprise.sources >proxmox.sources
            echo 'Enabled: false' | tee -a pve-enterprise.sources >>ceph.sources ;;
        delete)
            sed "$free" pve-enterprise.sources >pve-no-subscription.sources
            rm pve-enterprise.sources ceph.sources ;;
        edit) sed -i "$free" pve-enterprise.sources ceph.sources ;;
    esac
    apt-get -q update""",
)
"""Each node begins with this one, because apt fails without it."""

HEADERS = """get dkms proxmox-default-headers $(ls /boot | sed -n 's/^vmlinuz/proxmox-headers/p')"""

SOFTWARE = [
    Change("upgrade", "apt-get -qy -o Dpkg::Options::=--force-confold dist-upgrade"),
    Change("tools", "get screen lm-sensors mailutils"),
    Change("no-recommends", "get --no-install-recommends apcupsd"),
    Change("marked-manual", "apt-mark manual libsasl2-2"),
    Change("outdated-package", "get iftop=1.0"),
    Change("held-package", "get htop=1.0; apt-mark hold htop"),
    Change("pinned-version", "pin iperf3 iperf3 'version 1.0' 1001; get iperf3"),
    Change("removed-package", "apt-get -qy $(pick purge remove) os-prober"),
    Change("leftover-settings", "get ncdu; echo color >>/etc/ncdu.conf; apt-get -qy remove ncdu"),
    Change("package-file", "get_file storcli_1.0; echo $n >>/etc/storcli.conf"),
    Change("newer-package-file", "get_file lsscsi_5.0"),
    Change("other-editor", "get vim; update-alternatives --set editor /usr/bin/vim"),
    Change(
        "non-free",
        """sed -i 's/^Components:.*/& non-free non-free-firmware/' /etc/apt/sources.list.d/debian.sources
        apt-get -q update; get unrar intel-microcode""",
    ),
    Change(
        "backports",
        """echo 'deb http://deb.debian.org/debian trixie-backports main' \
            >>/etc/apt/$(pick sources.list sources.list.d/backports.list)
        apt-get -q update; get -t trixie-backports btop zfs-autobackup""",
    ),
    Change(
        "sid",
        """put /etc/apt/sources.list.d/sid.list 'deb http://deb.debian.org/debian sid main'
        case $(pick pin default) in
            pin) pin sid '*' 'release n=sid' 50 ;;
            default) put /etc/apt/apt.conf.d/99release 'APT::Default-Release "trixie";' ;;
        esac
        apt-get -q update; get fio/sid""",
        pair="! has 'debian sid' /etc/apt/sources.list.d || has -E 'n=sid|Default-Release' /etc/apt",
    ),
    Change(
        "docker",
        """add_source docker trixie stable /etc/apt/keyrings/docker.gpg; get docker-ce
        put /etc/docker/daemon.json '{"iptables": false}'; data /var/lib/docker-ce/volumes/db/data 200k""",
        pair="! has docker.example /etc/apt/sources.list.d || [ -s /etc/apt/keyrings/docker.gpg ]",
    ),
    Change(
        "pinned-source",
        """add_source metrics stable main $(pick /usr/share/keyrings /etc/apt/trusted.gpg.d /opt)/metrics.gpg
        pin metrics '*' 'origin metrics.example' 100; get telegraf ethtool""",
        pair="! has metrics.example /etc/apt/sources.list.d || [ -s /etc/apt/preferences.d/metrics ]",
    ),
    Change(
        "deleted-source",
        """add_source gone stable main /usr/share/keyrings/gone.gpg; get log2ram
        rm /etc/apt/sources.list.d/gone.list""",
    ),
    Change(
        "ups",
        """get nut-server; echo '[ups]' >>/etc/nut-server/nut-server.conf
        put /etc/nut-server/upsd.users "password = $n" 640; chgrp nut /etc/nut-server/upsd.users""",
    ),
    Change("disabled-package", "get fail2ban; systemctl disable --now fail2ban"),
    Change(
        "mail-relay",
        """get libsasl2-modules; cd /etc/postfix
        put sasl_passwd "[smtp.example]:587 me:$n" 600; postmap sasl_passwd
        postconf 'relayhost=[smtp.example]:587' smtp_sasl_password_maps=hash:/etc/postfix/sasl_passwd""",
        pair="""! has sasl_passwd /etc/postfix/main.cf ||
            { installed libsasl2-modules && postmap -q '[smtp.example]:587' /etc/postfix/sasl_passwd; }""",
    ),
    Change(
        "locale",
        """get locales; echo 'en_US ISO-8859-1' >>/etc/locale.gen; locale-gen; update-locale LANG=en_US""",
        pair="! has en_US /etc/locale.conf /etc/default/locale || locale -a | grep en_US",
    ),
    Change("opt-in-kernel", "get proxmox-kernel-6.17 proxmox-headers-6.17"),
    Change("held-kernel", "apt-mark hold proxmox-default-kernel proxmox-kernel-6.14"),
    Change(
        "pinned-kernel",
        f"proxmox-boot-tool kernel pin {KERNEL}",
        pair="[ -e /boot/vmlinuz-$(uname -r) ]",
    ),
    Change(
        "driver-from-source",
        f"""add_source drivers stable main /etc/apt/keyrings/drivers.gpg; {HEADERS}; get r8168-dkms
        put /etc/modprobe.d/r8168.conf 'blacklist r8169'; update-initramfs -u""",
        pair="[ ! -e /etc/modprobe.d/r8168.conf ] || has_driver r8168",
    ),
    Change(
        "driver-from-file",
        f"""{HEADERS}; get_file realtek-r8125-dkms_1.0
        put /etc/modprobe.d/blacklist-r8169.conf 'blacklist r8169'; update-initramfs -u""",
        pair="[ ! -e /etc/modprobe.d/blacklist-r8169.conf ] || has_driver r8125",
    ),
    Change(
        "driver-by-hand",
        f"""{HEADERS}; mkdir /usr/src/igc-1.0
        for file in dkms.conf module; do download downloads.example/$file /usr/src/igc-1.0/$file; done
        for kernel in $(ls /usr/lib/modules); do dkms install igc/1.0 -k $kernel; done
        put /etc/modprobe.d/intel.conf 'blacklist e1000e'; update-initramfs -u""",
        pair="[ ! -e /etc/modprobe.d/intel.conf ] || has_driver igc",
    ),
    Change(
        "tailscale",
        """add_source vpn trixie main /usr/share/keyrings/tailscale-archive-keyring.gpg; get tailscale
        put /var/lib/tailscale/tailscaled.state $n 600; systemctl restart tailscale
        mv /etc/resolv.conf /etc/resolv.pre-tailscale-backup.conf
        put /etc/resolv.conf '# generated by tailscale\\nnameserver 100.100.100.100\\nsearch tail0.ts.net'""",
        pair="getent hosts deb.debian.org",
    ),
]
