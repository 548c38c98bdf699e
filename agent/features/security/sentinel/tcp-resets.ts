/** The kernel answers each connection to a closed port with a reset, so its count of resets reveals a port scan. */
import { readFileSync } from 'node:fs';

/** Since boot; 0 on a system that does not tell. */
export function tcpResetsSent(): number {
  try {
    const [names = '', values = ''] = readFileSync('/proc/net/snmp', 'utf8').match(/^Tcp:.*/gm) ?? [];
    return Number(values.split(' ')[names.split(' ').indexOf('OutRsts')] ?? 0);
  } catch {
    return 0;
  }
}
