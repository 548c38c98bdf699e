/** Runs Ansible on the virtual LAN, to compare roboNet with it. */
import { writeFile } from 'node:fs/promises';
import { runChecked } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';

/**
 * Returns a function that runs an ad hoc command of this machine's Ansible, with its defaults, from the laptop's
 * network.
 */
export async function ansibleOf(
  laptop: Host,
  boards: readonly Host[],
): Promise<(pattern: string, module: string, args: string) => Promise<void>> {
  await Promise.all(boards.map(lendPython));
  const inventory = '/run/inventory.ini';
  const options = `ansible_user=admin ansible_ssh_private_key_file=/run/bench-key ansible_ssh_common_args='-o StrictHostKeyChecking=no -o UserKnownHostsFile=/run/bench-hosts'`;
  await writeFile(
    inventory,
    boards.map(({ name, address }) => `${name} ansible_host=${address} ${options}\n`).join(''),
  );
  await writeFile('/run/bench-key', await laptop.readFile('/root/.ssh/id_ed25519'), { mode: 0o600 });
  return async (pattern, module, args) => {
    const { code, stdout, stderr } = await laptop.startOnNetwork(
      ['ansible', pattern, '-i', inventory, '-m', module, '-a', args],
      { timeoutMs: 300_000 },
    ).ended;
    if (code !== 0) throw new Error(`ansible: ${stdout}${stderr}`);
  };
}

/** Copies this machine's Python to a lab host, because Ansible needs it on its targets. */
async function lendPython(board: Host): Promise<void> {
  const version = (await runChecked(['readlink', '/usr/bin/python3'])).stdout.trim();
  await runChecked(['cp', '-a', `/usr/lib/${version}`, board.path('/usr/lib/')]);
  await runChecked(['cp', '-a', `/usr/bin/${version}`, '/usr/bin/python3', board.path('/usr/bin/')]);
}
