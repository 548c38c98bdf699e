/** The findings of `doctor` about the sandbox for tasks. Pure. */
import type { Finding } from './report.ts';
import { PROTECT_PROC_VERSION } from '#agent/platform/sandbox/systemd-run.ts';
import type { Confinement } from '#agent/platform/sandbox/this-machine.ts';

export function commandsFinding(here: Confinement): Finding {
  const finding = (text: string, next: string | null = null): Finding => ({
    check: 'commands',
    subject: 'commands',
    level: next === null ? 'ok' : 'notice',
    text,
    next,
  });
  if (here.kind === 'systemd' && !here.hasMemoryController) {
    const next =
      'Add cgroup_enable=memory to the kernel command line (on a Raspberry Pi: /boot/firmware/cmdline.txt) and reboot.';
    return {
      ...finding(
        'the memory controller is unavailable: memory limits apply to each process, not to a whole task',
        next,
      ),
      level: 'warning',
    };
  }
  if (here.kind === 'systemd' && here.version < PROTECT_PROC_VERSION)
    return finding(
      `each task runs as its own user in its own control group, but with systemd ${String(here.version)} it can see the command lines of other processes`,
      `Upgrade to systemd ${String(PROTECT_PROC_VERSION)} or later, as in Debian 11.`,
    );
  if (here.kind === 'systemd') return finding('each task runs as its own user in its own systemd control group');
  if (here.kind === 'none')
    return finding(
      `this node cannot run tasks: ${here.why}`,
      here.next ?? 'No action is needed if other nodes run the tasks. Otherwise see `robonet explain RN-TASK-004`.',
    );
  const consequence = 'memory limits apply to each process, not to a whole task';
  if (here.places.length === 0)
    return finding(
      `each task runs as its own user, but control groups are unavailable: ${consequence}`,
      'Mount /sys/fs/cgroup writable for root, and restart the agent.',
    );
  const controllers = here.places.flatMap((place) => place.controllers).sort();
  if (controllers.includes('memory'))
    return finding(`each task runs as its own user in its own control group (${controllers.join(', ')})`);
  return finding(
    `each task runs as its own user in its own control group, without the memory controller: ${consequence}`,
    'Boot with cgroup_enable=memory. In a container or a limited control group, move all processes into a child group. Then restart the agent.',
  );
}
