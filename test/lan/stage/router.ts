/** A home router without internet. It runs in a host's namespace, because the LANs of all test files share the outer one. */
import { runChecked, startCommand } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';

const OPTIONS = `--keep-in-foreground --conf-file=/dev/null --pid-file= --user=root --no-resolv --no-hosts --no-ping
  --dhcp-range=10.77.0.100,10.77.0.200,1h --leasefile-ro --dhcp-authoritative --host-record=printer.home.test,10.77.0.99
  --dhcp-option=option:router,10.77.0.1 --dhcp-option=option:dns-server,10.77.0.1`;

/** Serves DHCP and DNS at 10.77.0.1. Returns the function that stops it. */
export async function startRouter({ description: { namespace } }: Host): Promise<() => void> {
  await runChecked(['ip', '-n', namespace, 'addr', 'add', '10.77.0.1/24', 'dev', 'eth0']);
  const words = ['ip', 'netns', 'exec', namespace, 'dnsmasq', ...OPTIONS.split(/\s+/)];
  const { child } = startCommand(words, { timeoutMs: 4 * 3_600_000 });
  return () => void child.kill('SIGTERM');
}
