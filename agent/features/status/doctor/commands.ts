/** What `doctor` says of the wall that commands run behind here. Pure. */
import type { Finding } from '#agent/features/status/doctor/report.ts';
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
    const next = 'Add cgroup_enable=memory to the kernel command line (on a Raspberry Pi: /boot/firmware/cmdline.txt) and reboot.';
    return { ...finding('the memory controller is unavailable: memory limits apply to each process, not to a whole task', next), level: 'warning' };
  }
  if (here.kind === 'systemd') return finding('each has a user and a control group of its own, made by systemd');
  if (here.kind === 'none') return finding(`none are run here: ${here.why}`, 'Nothing, if other nodes do the work; else see `robonet explain RN-TASK-004`.');
  const consequence = 'memory is limited for each process, not for all together';
  if (here.places.length === 0)
    return finding(
      `each has a user of its own, but no control group can be made: ${consequence}`,
      'Mount /sys/fs/cgroup so that root may write there, and restart the agent.',
    );
  const controllers = here.places.flatMap((place) => place.controllers).sort();
  if (controllers.includes('memory')) return finding(`each has a user and a control group of its own (${controllers.join(', ')})`);
  return finding(
    `each has a user and a control group of its own, without the memory controller: ${consequence}`,
    'Boot with cgroup_enable=memory; in a container or a group with limits, keep all processes in a group below it. Then restart the agent.',
  );
}
