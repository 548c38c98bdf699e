import { announcingServices } from '#test/lan/lab/host/alterations.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import { laptopPrograms, robonetProgram } from '#test/lan/stage/programs.ts';

/** The ordinary account on every host. On the laptop it owns the SSH key. */
export const USER = 'admin';

/** Starts a laptop, two Pis that have Podman and btrfs but no roboNet, a node of another mesh, and a host whose SSH port is filtered. */
export async function startHosts(lab: Lab): Promise<{ readonly laptop: Host; readonly pis: readonly Host[] }> {
  const laptop = await lab.addHost({
    name: 'laptop',
    kind: 'booted',
    maker: 'dell',
    ownsKey: USER,
    programs: laptopPrograms(),
  });
  const pis = await lab.addHosts([
    { name: 'pi-attic', kind: 'full', maker: 'raspberry-pi-5' },
    { name: 'pi-shed', kind: 'full', maker: 'raspberry-pi-zero', alterations: [announcingServices] },
  ]);
  await Promise.all([laptop, ...pis].map(enableControllers));
  const neighbour = await lab.addHost({ name: 'next-door', maker: 'intel', programs: { robonet: robonetProgram() } });
  await neighbour.check(['robonet', 'init', 'neighbours']);
  await lab.blockTcp(laptop, await lab.addHost({ name: 'locked-box', maker: 'raspberry-pi-400' }), 22);
  return { laptop, pis };
}

/** Enables the cgroup controllers that plugins need on a host. */
export async function enableControllers(host: Host): Promise<void> {
  await host.enableControllers(['cpu', 'cpuacct', 'pids', 'memory']);
}
