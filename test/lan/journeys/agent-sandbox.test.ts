/** Tries every absolute path in the agent's source twice: as root, and with the mounts and capabilities of the agent. */
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { useLan } from '../stage/lan.ts';
import { found } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';

const SYSTEM_PATH = /(?<=['`])\/(?:boot|dev|etc|home|lib|media|mnt|opt|proc|root|run|srv|sys|tmp|usr|var)\b[\w./-]*/g;
/** Prints the paths that can be opened, with their inodes. A device is not opened, and /proc has no fixed inodes. */
const PROBE = `while read -r path; do
  test -r "$path" || continue
  if [ -f "$path" ]; then (: <"$path") || continue; fi
  case $path in /proc*) echo "$path" ;; *) stat -Lc '%n %i' "$path" ;; esac
done 2>/dev/null; true`;
const AS_AGENT = 'nsenter -m -t $(systemctl show -P MainPID robonet) setpriv --bounding-set=-all --inh-caps=-all';

/** The files that may name a hidden path. */
const HANDLED = {
  // Only as a host path that Podman mounts.
  '/lib/modules': ['balena.ts'],
  '/proc/1/environ': ['machine.ts'],
  '/dev/kmsg': ['logs.ts', 'log-formats.ts'],
  '/var/tmp/': ['public-file.ts'],
  // The files container-*.ts name a container's folders, and not the node's.
  '/var/tmp': ['container-defaults.ts'],
  '/tmp': ['host-path.ts', 'public-file.ts', 'systemd-sandbox.ts', 'container-locks.ts', 'container-defaults.ts'],
  // Only as the home of another process.
  '/root': ['service.ts', 'source-tree.ts', 'appliance.ts'],
};

const lan = useLan(() => [{ name: 'a', kind: 'booted', programs: { robonet: robonetProgram() } }]);

test('the agent names no path that its own unit hides, unless that is handled', async () => {
  const uses = globSync('{agent,core,mesh}/**/*.ts')
    .filter((file) => !/(?:\.test|command|commands|vocabulary)\.ts$/.test(file))
    .flatMap((file) => (readFileSync(file, 'utf8').match(SYSTEM_PATH) ?? []).map((path) => ({ file, path })))
    .filter(({ path }) => !/^\/dev\/(?:fd|std)/.test(path));
  const host = lan.host('a');
  await found(host);
  const stdin = [...uses, { path: '/lib/modules' }].map(({ path }) => `${path}\n`).join('');
  const probe = async (prefix) =>
    new Set((await host.check(['sh', '-c', `${prefix} sh -c "$0"`, PROBE], { stdin })).split('\n'));
  const hidden = [...(await probe('')).difference(await probe(AS_AGENT))].map((line) => line.split(' ')[0]);
  expect(hidden).toContain('/lib/modules');
  const unhandled = uses.filter(({ file, path }) => hidden.includes(path) && !HANDLED[path]?.includes(basename(file)));
  expect(unhandled).toEqual([]);
});
