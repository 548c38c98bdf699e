/**
 * The systemd unit of the agent, as text. Hardened as far as Node permits: never MemoryDenyWriteExecute, which kills V8 at
 * start. Pure.
 */
import { gateScript } from './gate.ts';
import { packagedExecutablePath } from '#provisioner/target/paths.ts';
import { reclaimSocketScript, shareEndScript, shareSocketScript } from './socket-access.ts';

/** The exit code for a bad configuration, after which the agent is not restarted. */
const EXIT_BAD_CONFIGURATION = 78;
/** The timeout of systemd's watchdog. The agent reports that it is alive three times in this period. */
export const WATCHDOG_SECONDS = 120;

/**
 * The kernel's names of status LEDs, in order of preference. A Raspberry Pi has ACT (led0 on older kernels) and PWR.
 */
export const LIGHTS = ['ACT', 'led0', 'green:status', 'status', 'sys_led', 'power', 'PWR', 'led1'] as const;

/**
 * glibc returns only the end of a heap to the system, so the holes that buffers leave would stay resident. With these settings a buffer
 * that fits no hole gets its own mapping instead of growing the heap, and all threads reuse the same holes.
 */
export const MALLOC_ENVIRONMENT = {
  MALLOC_TRIM_THRESHOLD_: '131072',
  MALLOC_MMAP_THRESHOLD_: '16384',
  MALLOC_ARENA_MAX: '1',
} as const;

/** The environment variables that the unit unsets, because they could change what the executable runs. */
const UNSET = [
  'NODE_OPTIONS',
  'NODE_PATH',
  'NODE_EXTRA_CA_CERTS',
  'NODE_TLS_REJECT_UNAUTHORIZED',
  'NODE_V8_COVERAGE',
  'NODE_REPL_EXTERNAL_MODULE',
  'NODE_ICU_DATA',
  'NODE_PENDING_DEPRECATION',
  'SSLKEYLOGFILE',
  'LD_PRELOAD',
  'LD_LIBRARY_PATH',
];

/**
 * A script that lets the agent swap, but only on a machine with 512 MB whose only swap is compressed memory (zram).
 * Raspberry Pi OS needs that there to finish a package update. Elsewhere swap stays off, to keep the agent's keys out
 * of it.
 */
const ALLOW_COMPRESSED_SWAP = [
  'grep -qE "^MemTotal: +[1-5][0-9]{5} kB" /proc/meminfo || exit 0',
  'grep -q ^/dev/zram /proc/swaps || exit 0',
  'grep -qv -e ^/dev/zram -e ^Filename /proc/swaps && exit 0',
  'systemctl set-property --runtime robonet.service MemorySwapMax=infinity',
].join('; ');

/** The unit that runs `command`, e.g. `['/usr/local/bin/robonet']`. */
export function unitText(command: readonly string[], groups: readonly string[] = []): string {
  const origin =
    command[0] === packagedExecutablePath
      ? 'of the package robonet; change it with `systemctl edit robonet`.'
      : 'written by `robonet agent install`, removed by `robonet agent uninstall`.';
  return `# robonet.service: ${origin}
[Unit]
Description=roboNet agent
Documentation=man:robonet(8)
Wants=network.target
After=network.target
StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=all
${gateOf(command)}ExecStart=${[...command, 'agent'].map(quote).join(' ')}
ExecStartPost=-+/bin/sh -c ${quote(shareSocketScript)}
ExecStartPost=-+/bin/sh -c ${quote(ALLOW_COMPRESSED_SWAP)}
ExecStopPost=-+/bin/sh -c ${quote(reclaimSocketScript)}
ExecStopPost=-+/bin/sh -c ${quote(shareEndScript)}
Restart=always
RestartSec=2
RestartPreventExitStatus=${String(EXIT_BAD_CONFIGURATION)}
WatchdogSec=${String(WATCHDOG_SECONDS)}
TimeoutStartSec=300
TimeoutStopSec=20
StateDirectory=robonet
StateDirectoryMode=0700
RuntimeDirectory=robonet
RuntimeDirectoryMode=0751
RuntimeDirectoryPreserve=yes
${groups.map((group) => `SupplementaryGroups=${group}\n`).join('')}UMask=0077
UnsetEnvironment=${UNSET.join(' ')}
Environment=${Object.entries(MALLOC_ENVIRONMENT)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ')}
MemoryMax=512M
# Workloads are units of their own, and inherit none of this. In system.slice, MemoryMin would have no effect.
Slice=-.slice
OOMScoreAdjust=-900
MemoryMin=128M
MemorySwapMax=0
CPUWeight=1000
IOWeight=1000
IOSchedulingClass=best-effort
IOSchedulingPriority=0
TasksMax=256
# The light by which people find a board; where it has none of these nothing is opened.
ReadWritePaths=${LIGHTS.map((name) => `-/sys/class/leds/${name}`).join(' ')}
LimitNOFILE=8192

NoNewPrivileges=yes
CapabilityBoundingSet=
AmbientCapabilities=
ProtectSystem=strict
# file get serves world-readable files, also from /home and the machine's own /tmp.
ProtectHome=read-only
InaccessiblePaths=-/root -/run/user
PrivateTmp=yes
BindReadOnlyPaths=/tmp:/run/robonet/host-tmp
Environment=HOST_TMP=/run/robonet/host-tmp
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
ProtectHostname=yes
RestrictSUIDSGID=yes
RestrictRealtime=yes
RestrictNamespaces=yes
LockPersonality=yes
RemoveIPC=yes
KeyringMode=private
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
`;
}

/** The executable that a unit from {@link unitText} runs; undefined for an agent that runs from source. */
export function unitExecutable(unit: string): string | undefined {
  const [, quoted, plain] = /^ExecStart=(?:"((?:\\.|[^"\\])+)"|(\S+)) agent(?: |$)/m.exec(unit) ?? [];
  return (quoted ?? plain)?.replaceAll(/\\.|%%|\$\$/g, (escaped) => escaped.slice(1));
}

/** The `ExecStartPre` line, which runs with full privileges so that it can restore the previous executable. Packaged and from-source agents have none. */
function gateOf([executable = '', ...words]: readonly string[]): string {
  return words.length > 0 || executable === packagedExecutablePath
    ? ''
    : `ExecStartPre=-+/bin/sh -c ${quote(gateScript(executable))}\n`;
}

// Quotes one word for a unit file, and escapes systemd's `%` and `$`.
function quote(word: string): string {
  const escaped = word.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('%', '%%').replaceAll('$', '$$$$');
  return /[\s"']/.test(word) ? `"${escaped}"` : escaped;
}
