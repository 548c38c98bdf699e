/** A control group for each command around another sandbox, where no systemd makes one: its limits hold for all its processes together. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';
import { type GroupPlace, refusalOf } from './group-places.ts';
import { memoryOf, type Sandbox } from './sandbox.ts';

const RETRY_MS = 200;
/** Still as root, and before anything of the command runs; without rights it cannot leave. */
const ENTER =
  'while [ "$1" != -- ]; do echo 0 > "$1/cgroup.procs" || { echo "it cannot enter its control group, and was not begun" >&2; exit 126; }; shift; done; shift; exec "$@"';

/** `inner` takes the rights away and ends the processes. Groups that an agent before this one has left are removed. */
export function cgroupSandbox(inner: Sandbox, places: readonly GroupPlace[]): Sandbox {
  if (places.length === 0) return inner;
  for (const place of places) prepare(place);
  return (order) => {
    const name = `robonet-task-${String(process.pid)}-${randomBytes(6).toString('hex')}`;
    const groups = places.map(({ folder }) => join(folder, name));
    const confined = inner(order);
    const cleanUp = (): void => {
      // A granted account's processes cannot be found by their user.
      if (order.grant?.user !== undefined) groups.forEach(killMembers);
      // The kernel removes only a group without processes.
      confined.cleanUp(groups.map(remove).every(Boolean));
    };
    const refusal = refusalOf(() => {
      for (const group of groups) make(group, memoryOf(order));
    });
    if (refusal === undefined) return { ...confined, argv: ['/bin/sh', '-c', ENTER, 'sh', ...groups, '--', ...confined.argv], cleanUp };
    cleanUp();
    throw new Fault('RN-TASK-004', `this node cannot make a control group for the command (${refusal})`, {
      next: 'Run `robonet doctor` there, and restart its agent.',
    });
  };
}

function prepare({ folder, controllers }: GroupPlace): void {
  const handedDown = join(folder, 'cgroup.subtree_control');
  // One by one: that for processors is refused where real-time programs run.
  if (existsSync(handedDown))
    for (const name of controllers)
      refusalOf(() => {
        writeFileSync(handedDown, `+${name}`);
      });
  for (const name of readdirSync(folder)) {
    const [, agent] = /^robonet-task-(\d+)-/.exec(name) ?? [];
    if (agent !== undefined && (Number(agent) === process.pid || !existsSync(`/proc/${agent}`))) remove(join(folder, name));
  }
}

/** The limits of systemd-sandbox.ts in the words of both versions; a group has the files of its own controllers. */
function make(group: string, memoryBytes: number): void {
  mkdirSync(group, { mode: 0o755 });
  const limits = {
    'memory.max': memoryBytes,
    'memory.swap.max': 0,
    'memory.limit_in_bytes': memoryBytes,
    'memory.memsw.limit_in_bytes': memoryBytes,
    'memory.swappiness': 0,
    'pids.max': LIMITS.processesMax,
    'cpu.weight': 20,
    'cpu.shares': 205,
  };
  for (const [file, value] of Object.entries(limits)) if (existsSync(join(group, file))) writeFileSync(join(group, file), String(value));
}

function killMembers(group: string): void {
  refusalOf(() => {
    for (const pid of readFileSync(join(group, 'cgroup.procs'), 'utf8').split('\n').map(Number)) if (pid > 0) refusalOf(() => process.kill(pid, 'SIGKILL'));
  });
}

/** Returns whether the group was removed now. A busy one is removed when its last process has exited. */
function remove(group: string): boolean {
  const refusal = refusalOf(() => rmdirSync(group));
  if (refusal === 'EBUSY') setTimeout(remove, RETRY_MS, group).unref();
  return refusal === undefined;
}
