# The hosts of packaging/hosts/run: their network, disks and power, and how a command gets to them. The hosts 1 to 3
# are nodes, and 4 is the office computer. It also runs the node of the fourth founder, which leaves after the set-up.

HOSTS=(1 2 3 4)
LOOPS=()

make_network() {
  local n
  mount -t tmpfs none /run
  ip link add switch up type bridge
  for n in "${HOSTS[@]}"; do
    ip netns add "host$n"
    ip link add "port$n" up master switch type veth peer name eth0 netns "host$n"
    ip -n "host$n" address add "192.0.2.1$n/24" dev eth0
    ip -n "host$n" link set eth0 up
    ip -n "host$n" link set lo up
  done
}

# Each systemd needs a control group of its own, or it would end the services of the others.
make_control_groups() {
  mount -t cgroup2 none /sys/fs/cgroup
  GROUP=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/${SITE##*/}
}

# make_host N: installs the system. A node gets a disk for its data and one for its backups.
make_host() {
  local root=$SITE/$1/system
  mkdir "$SITE/$1"
  cp -a "$SITE/system" "$root"
  cp -al "$SITE/packages"/. "$root/root"
  cp -r "$SITE/units"/. "$root/etc/systemd/system"
  printf '%s\n' "127.0.0.1 localhost" "192.0.2.11 one.example notary.example" "192.0.2.12 two.example" \
    "192.0.2.13 three.example" "192.0.2.14 four.example" > "$root/etc/hosts"
  # The reader answers apt's questions with yes.
  echo 'APT::Get::Assume-Yes "true";' > "$root/etc/apt/apt.conf.d/yes"
  mkdir -p "$root"/media/{spare,transfer}
  (($1 < 4)) || return 0
  # In a container, systemd ignores the lines of fstab that name a device below /dev.
  mkdir -p "$root"/{disks,var/lib/cairn,mnt/backup}
  printf '/disks/%s %s ext4 nofail 0 0\n' data /var/lib/cairn backup /mnt/backup > "$root/etc/fstab"
  make_disk "$1" data
  make_disk "$1" backup
}

# make_disk N NAME: gives a host a new, empty disk.
make_disk() {
  local image loop
  image=$(mktemp "$SITE/$1/$2.XXX")
  truncate -s 12G "$image"
  mkfs.ext4 -q -E lazy_journal_init "$image"
  loop=$(losetup --find --show "$image")
  LOOPS+=("$loop")
  cp -a --remove-destination "$loop" "$SITE/$1/system/disks/$2"
}

# The process id of the host's systemd.
leader() {
  local container children
  container=$(cat "$SITE/$1/container")
  children=$(cat "/proc/$container/task/$container/children")
  [[ $(cat "/proc/${children% }/comm") == systemd ]] && echo "${children% }"
}

power_on() {
  mkdir -p "$GROUP/$1"
  (
    echo 0 > "$GROUP/$1/cgroup.procs"
    exec systemd-nspawn --quiet --register=no --keep-unit --resolv-conf=off --link-journal=no --machine="host$1" \
      --network-namespace-path="/run/netns/host$1" --directory="$SITE/$1/system" --boot
  ) </dev/null >> "$SITE/$1/console" 2>&1 &
  echo $! > "$SITE/$1/container"
}

has_booted() { [[ $(on "$1" systemctl is-system-running) =~ running|degraded ]]; }

boot() {
  power_on "$@"
  eventually has_booted "$1"
}

# power_off SIGNAL N: SIGRTMIN+4 shuts the host down, and KILL ends all its processes at once.
power_off() {
  kill -s "$1" "$(leader "$2")"
  wait "$(cat "$SITE/$2/container")" || true
  find "$GROUP/$2" -depth -type d -delete
}

# on N COMMAND…: runs a command as root on a host.
on() {
  nsenter --target "$(leader "$1")" --all env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root TZ=UTC "${@:2}" </dev/null
}

end_hosts() {
  local n
  for n in "${HOSTS[@]}"; do power_off KILL "$n" 2>/dev/null || true; done
  find "$GROUP" -depth -type d -delete
  ((${#LOOPS[@]} == 0)) || losetup --detach "${LOOPS[@]}"
}
