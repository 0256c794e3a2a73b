"""What owners do with settings, accounts and files. All changes can be combined, in this order."""

from components.nodes.change import Change

SETTINGS = [
    Change(
        "aliases",
        "echo 'root: me@example.org' >>/etc/aliases; newaliases",
        pair="! has me@example.org /etc/aliases || postalias -q root /etc/aliases | grep me@example.org",
    ),
    Change(
        "own-ca",
        """openssl req -x509 -newkey ed25519 -noenc -subj /CN=Homelab -keyout /etc/ssl/private/homelab.key \
            -out /usr/local/share/ca-certificates/homelab.crt
        update-ca-certificates""",
        pair="""cd /usr/local/share/ca-certificates
        [ ! -e homelab.crt ] || has -F "$(sed -n 2p homelab.crt)" /etc/ssl/certs/ca-certificates.crt""",
    ),
    Change(
        "no-nag",
        """library=/usr/share/javascript/proxmox-widget-toolkit/proxmoxlib.js
        put /usr/local/bin/no-nag "#!/bin/sh\\nsed -i s/showNag/void/ $library" 755; no-nag
        put /etc/apt/apt.conf.d/no-nag 'DPkg::Post-Invoke { "/usr/local/bin/no-nag"; };'""",
        pair="[ ! -e /etc/apt/apt.conf.d/no-nag ] || [ -x /usr/local/bin/no-nag ]",
    ),
    Change("patched-page", "sed -i.bak 's/<title>/&Dark /' /usr/share/pve-manager/index.html.tpl"),
    Change("apt-settings", "put /etc/apt/apt.conf.d/99local 'Acquire::Languages \"none\";'"),
    Change(
        "kernel-arguments",
        """sed -i "s/quiet/& $(pick intel_iommu=on 'iommu=pt pcie_aspm=off')/" /etc/default/grub
        update-grub""",
    ),
    Change("boot-menu", "sed -i s/TIMEOUT=5/TIMEOUT=1/ /etc/default/grub; update-grub"),
    Change(
        "modules",
        """put /etc/modprobe.d/zfs.conf "options zfs zfs_arc_max=$n"
        put /etc/modules-load.d/vfio.conf vfio_pci; echo vfio >>/etc/initramfs-tools/modules
        update-initramfs -u""",
    ),
    Change("sysctl", "put /etc/sysctl.d/99-swap.conf '# Less swap\\n-vm.swappiness = 10'"),
    Change(
        "udev-rule",
        """program /usr/local/sbin/spin-down
        put $(pick /etc /usr/lib)/udev/rules.d/69-hd.rules 'KERNEL=="z", RUN+="/usr/local/sbin/spin-down"'""",
    ),
    Change(
        "second-bridge",
        """program /root/nat.sh
        printf 'auto vmbr1\\niface vmbr1 inet static\\n address 198.51.100.3/24\\n post-up /root/nat.sh\\n' \
            >>/etc/network/$(pick interfaces interfaces.d/nat)""",
    ),
    Change("hosts", "echo '192.0.2.9 nas.lab.example nas' >>/etc/hosts"),
    Change(
        "backup-hook",
        """program /var/lib/vz/snippets/hook.sh; program /usr/local/bin/backup-hook
        echo 'script: /usr/local/bin/backup-hook' >>/etc/vzdump.conf""",
    ),
    Change(
        "sshd",
        """put /etc/ssh/sshd_config.d/keys-only.conf 'PasswordAuthentication no'
        echo 'MaxAuthTries 3' >>/etc/ssh/sshd_config""",
    ),
    Change("journal", "put /etc/systemd/journald.conf.d/size.conf '[Journal]\\nSystemMaxUse=64M'"),
    Change("deleted-conffile", "rm /etc/$(pick update-motd.d/10-uname cron.daily/dpkg)"),
    Change("deleted-program", "rm /usr/bin/$(pick wall tzselect)"),
    Change(
        "shell",
        """echo "alias ll='ls -l'" >>/root/.bashrc; echo Homelab >/etc/motd
        echo EDITOR=nano >>/etc/environment
        put /etc/profile.d/history.sh HISTSIZE=$n; put /root/.config/htop/htoprc tree_view=1""",
    ),
    Change(
        "own-unit",
        """program /usr/local/bin/fans; service /etc/systemd/system/fans.service /usr/local/bin/fans
        systemctl enable fans""",
    ),
    Change(
        "unit-in-usr",
        "service /lib/systemd/system/offload.service /bin/true; systemctl enable offload",
    ),
    Change(
        "unit-in-opt",
        """program /opt/agent/agent; service /opt/agent/agent.service /opt/agent/agent
        systemctl enable /opt/agent/agent.service""",
        pair="[ ! -L /etc/systemd/system/agent.service ] || [ -x /opt/agent/agent ]",
    ),
    Change(
        "timer",
        """put /etc/systemd/system/scrub.service '[Service]\\nExecStart=/bin/true'
        put /etc/systemd/system/scrub.timer '[Timer]\\nOnBootSec=1y\\n[Install]\\nWantedBy=timers.target'
        systemctl enable scrub.timer""",
    ),
    Change("drop-in", "put /etc/systemd/system/cron.service.d/override.conf '[Service]\\nNice=5'"),
    Change("masked-unit", "systemctl mask $(pick sleep.target apt-daily-upgrade.timer)"),
    Change("disabled-unit", "systemctl disable $(pick fstrim.timer postfix.service)"),
    Change(
        "admin",
        """get sudo; useradd -m -u 1500 -s /bin/bash -G sudo,adm -p "hash$n" alice
        put /etc/sudoers.d/alice 'alice ALL=(ALL) NOPASSWD: ALL' 440
        put /home/alice/.ssh/authorized_keys "ssh-ed25519 $n" 600; chown -R alice: /home/alice
        echo '0 0 30 2 * true' | crontab -u alice -""",
    ),
    Change(
        "service-account",
        """useradd --system --user-group exporter; program /usr/local/bin/exporter
        put /etc/exporter/token $n 600; chown -R exporter: /etc/exporter; chmod 700 /etc/exporter""",
    ),
    Change(
        "shared-group",
        """groupadd -g 101000 shares; usermod -aG shares,video root; echo root:1005:1 >>/etc/subgid
        data /srv/share/film.mkv 300k; chown -R 100000:shares /srv/share; chmod 2775 /srv/share""",
    ),
    Change(
        "cron-output",
        """echo '0 0 30 2 * date >>/root/temperatures.csv' | crontab -; date >/root/temperatures.csv""",
        later="! has temperatures /var/spool/cron || date >>/root/temperatures.csv",
    ),
    Change("cron-file", "put /etc/cron.d/trim '0 0 30 2 * root true'; program /etc/cron.weekly/report"),
    Change("program-in-usr", "program /usr/bin/rclone; ln -s rclone /usr/sbin/mount.rclone"),
    Change("firmware", "data /lib/firmware/i915/guc_70.bin 50k"),
    Change("rom", "data /usr/share/kvm/vbios.bin 64k"),
    Change("boot-file", "data /boot/memtest.efi 20k"),
    Change(
        "acl",
        """put /usr/local/etc/reports/today $n 600; setfacl -m u:backup:r /usr/local/etc/reports/today
        setfacl -d -m g:adm:rx /usr/local/etc/reports""",
    ),
    Change("capability", "cp /bin/true /usr/local/bin/probe; setcap cap_net_raw+ep /usr/local/bin/probe"),
    Change("packaged-capability", "setcap cap_net_admin+ep /usr/bin/ss"),
    Change("packaged-mode", "chmod $(pick 700 750) /usr/bin/dmesg; chmod 600 /etc/crontab"),
    Change("directory-mode", "chmod 700 /etc/cron.hourly"),
    Change("statoverride", "dpkg-statoverride --update --add root adm 4750 /usr/bin/su"),
    Change("diversion", "dpkg-divert --local --rename /usr/bin/lscpu; program /usr/bin/lscpu"),
    Change(
        "own-alternative",
        """program /usr/local/bin/most
        update-alternatives --install /usr/bin/pager pager /usr/local/bin/most 99""",
    ),
    Change("hard-links", "program /usr/local/bin/pack; ln /usr/local/bin/pack /usr/local/bin/unpack"),
    Change("empty-directories", "mkdir -p /mnt/usb /etc/backup.d /root/inbox/new"),
    Change("links", "ln -s /mnt/tank/scripts /root/scripts; ln -s /var/lib/vz /vz; mkfifo /root/pipe"),
    Change(
        "odd-names",
        """mkdir /root/notes; cd $(pick /root/notes /etc /usr/local/etc /srv)
        for name in 'space ' 'two\\nlines' 'caf\\351' '\\055rf' 'a*[b]' 'back\\\\slash' 'Größe (1)'; do
            echo $n >"./$(printf "$name")"
        done; echo $n >/root/notes/plain""",
    ),
    Change(
        "application", "program /opt/app/bin/app; data /opt/app/data/app.db 500k; put /opt/app/.env $n 600"
    ),
    Change("state", "data /var/lib/grafana/grafana.db 100k; put /var/www/html/index.html $n"),
    Change(
        "covered-files",
        """data '/mnt/old nas/dump/vm.vma' 100k; mkdir /mnt/old; program /usr/local/bin/shares
        echo 'for at in /mnt/old*; do mount -t tmpfs nas "$at"; done; true' >>/usr/local/bin/shares
        service /etc/systemd/system/shares.service /usr/local/bin/shares; systemctl enable shares""",
    ),
    Change("top-level", "put /backup/keys.txt $n; put /todo.txt $n; put /var/backups/etc.tar $n"),
    Change("images", "data /var/lib/vz/template/iso/debian.iso 2M; data /var/lib/vz/dump/old.vma.zst 1M"),
    Change("large-files", "data /root/driver.run 3M; truncate -s 70M /root/disk.raw; put /root/notes.txt $n"),
    Change(
        "many-files",
        """tree=$(pick /root/project /opt/project /usr/local/lib/node_modules)
        for part in $(seq 30); do mkdir -p $tree/$part; seq 100 | split -l 1 - $tree/$part/; done""",
    ),
]
