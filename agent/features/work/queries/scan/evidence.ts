/**
 * Collects the data that a security scan examines. The collection runs in its own systemd unit, because the agent
 * cannot read home folders.
 */
import { text } from 'node:stream/consumers';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import { startRootUnit } from '#agent/platform/workloads/root-unit.ts';
import { SECOND } from '#core/time/time.ts';

/**
 * The shell script that collects the data; it writes no files. Each line of its output begins with the name of a
 * section. Paths are relative to the root folder, `$1`.
 */
const SCRIPT = String.raw`
cd "$1" || exit 1
export LC_ALL=C
exec 2>/dev/null
section() { head -n 20000 | cut -c -2000 | sed "s/^/$1 /"; }
newline='
'
files() { find -H "$@" -xtype f ! -path "*$newline*"; }
each() { xargs -r -d '\n' "$@"; }
homes=$(cut -d: -f6 etc/passwd | sort -u)
in_homes() {
  printf '%s\n' "$homes" | while read -r home; do
    for name; do [ -e ".$home/$name" ] && files ".$home/$name"; done
  done | sed 's,^\./*,,'
}

section passwd < etc/passwd
section shadow < etc/shadow
section group < etc/group
in_homes .ssh/authorized_keys .ssh/authorized_keys2 | each grep -aH . | section key
files etc/sudoers etc/sudoers.d | each grep -ah . | section sudo

# The agent's drop-in for a data disk is left out while it has only these lines.
disk_lines='# [A-Za-z .]*|\[Service\]|ReadWritePaths="-/(mnt|media|srv)(/[A-Za-z0-9_ -]+)+"'
startup=$(
  files etc/crontab etc/cron.* var/spool/cron etc/rc.local etc/init.d etc/profile etc/profile.d etc/bash.bashrc \
    etc/update-motd.d etc/udev/rules.d etc/xdg/autostart etc/ssh/sshrc etc/modules etc/modules-load.d
  find etc/systemd/system etc/systemd/user usr/lib/systemd/system usr/local/lib/systemd -type f \
    \( ! -path '*/robonet.service.d/disk-*.conf' -o -exec grep -aqvxE "$disk_lines" {} \; \) -print
  in_homes .bashrc .profile .bash_profile .zshrc .ssh/rc .config/systemd/user .config/autostart
)
settings=$(files etc/ssh/sshd_config etc/ssh/sshd_config.d etc/pam.d etc/hosts etc/ld.so.conf.d etc/environment \
  etc/apt/sources.list etc/apt/sources.list.d etc/apt/apt.conf.d etc/apt/trusted.gpg.d usr/local/share/ca-certificates)
programs=$(
  for name in sshd ssh sudo su login passwd bash dash ls ps ss top find grep cron systemctl; do
    find usr/bin/$name usr/sbin/$name usr/local/bin/$name usr/local/sbin/$name -type f
  done
  find usr/lib/*/security/pam_unix.so -type f
)
# An error is a line of the section too, unless the file does not exist.
owners() {
  find -L "$@" ! -type c ! -type l ! -path "*$newline*" -printf '%m %U %G %p\n' 2>&1 |
    grep -vE '^find: .*: (No such file or|Not a) directory$' | section mode
}
owners . etc root usr/bin usr/sbin usr/local/bin usr/local/sbin var/lib/robonet -maxdepth 0
owners etc/passwd* etc/group* etc/shadow* etc/gshadow* etc/sudoers* etc/ssh etc/pam.d etc/security etc/cron* \
  var/spool/cron/crontabs etc/systemd/system etc/rc.local etc/profile* etc/ld.so.* etc/hosts etc/fstab etc/robonet \
  etc/NetworkManager/system-connections $programs -maxdepth 2
owners run/docker.sock run/podman/podman.sock run/containerd/containerd.sock -perm -0002
printf '%s\n' "$homes" | while read -r home; do
  [ -d ".$home" ] && owners ".$home/.ssh" ".$home"/.ssh/authorized_keys* ".$home"/.ssh/id_* -maxdepth 0
done
modes=$(find bin sbin usr etc opt srv var home root tmp dev/shm -xdev \
  \( -path var/lib/containers -o -path var/lib/docker -o -path var/lib/containerd -o -path 'var/lib/robonet*' \
     -o -path var/lib/private -o -path '*/.local/share/containers' -o -name "*$newline*" \) -prune \
  -o -type f -perm /6000 -printf 'setuid %p\n' \
  -o -type f -perm -0002 ! -path 'tmp/*' ! -path 'dev/*' -printf 'writable %p\n')
setuid=$(printf '%s\n' "$modes" | sed -n 's/^setuid //p')
printf '%s\n' "$modes" | sed -n 's/^writable //p' | section writable
digests() { printf '%s\n' "$2" | each md5sum -z -- | tr '\0' '\n' | section "$1"; }
all=$(digests startup "$startup"; digests setting "$settings"; digests program "$programs"; digests setuid "$setuid")
printf '%s\n' "$all"
printf '%s\n' "$all" | cut -d' ' -f2 | grep -hFf - var/lib/dpkg/status var/lib/dpkg/info/*.md5sums | section packaged
printf '%s\n' "$startup" | each grep -lE \
  '^[^#]*((curl|wget|base64) .*\| *(ba)?sh|/dev/tcp/|\<(nc|ncat) .*-[a-z]*[el]|socat .*[Ee][Xx][Ee][Cc]|(Exec[A-Za-z]*=|root |reboot |\* |sh |^)(/var)?/(tmp|dev/shm)/)' \
  | section suspicious
find etc/systemd/system -type l -printf '%p -> %l\n' | section link
grep -v '^#' etc/ld.so.preload | section preload
find proc/[0-9]*/fd -lname 'socket:*' -printf '%l %h\n' | section socket
find proc/[0-9]*/exe -printf '%h %l\n' | section executable
grep -H robonet proc/[0-9]*/cgroup | section cgroup
grep -H ^PPid proc/[0-9]*/status | section parent
grep -zhoE 'tcp:[^" ]*:[0-9]+' proc/[0-9]*/cmdline etc/docker/daemon.json | tr '\0' '\n' | sed 's/.*://' | section api
echo end .
`;

type Section =
  | 'passwd'
  | 'shadow'
  | 'group'
  | 'key'
  | 'sudo'
  | 'mode'
  | 'api'
  | 'writable'
  | 'startup'
  | 'setting'
  | 'program'
  | 'setuid'
  | 'packaged'
  | 'suspicious'
  | 'link'
  | 'preload'
  | 'socket'
  | 'executable'
  | 'cgroup'
  | 'parent'
  | 'end';

/** Returns the collected lines of one section. The section `end` is empty if the collection was cut short. */
export type Evidence = (section: Section) => readonly string[];

export async function collectEvidence(root: string): Promise<Evidence> {
  const limit = String(LIMITS.searchMsMax / SECOND);
  const { child, ended } = await startRootUnit(['/usr/bin/timeout', limit, 'nice', 'sh', '-s', root]);
  child.stdin?.end(`{${SCRIPT}} </dev/null\n`);
  const [output] = await Promise.all([text(child.stdout), ended]);
  const sections = Map.groupBy(output.split('\n'), (line) => line.slice(0, line.indexOf(' ')));
  return (section) => (sections.get(section) ?? []).map((line) => line.slice(section.length + 1)).filter(Boolean);
}
