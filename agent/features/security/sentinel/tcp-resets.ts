/** The kernel answers each connection to a closed port with a reset, so its count of resets reveals a port scan. */
import { readFileSync } from 'node:fs';

/** Returns the number of TCP resets that this machine has sent since boot, or 0 if the kernel does not report it. */
export function tcpResetsSent(): number {
  try {
    const [names = '', values = ''] = readFileSync('/proc/net/snmp', 'utf8').match(/^Tcp:.*/gm) ?? [];
    return Number(values.split(' ')[names.split(' ').indexOf('OutRsts')] ?? 0);
  } catch {
    return 0;
  }
}
