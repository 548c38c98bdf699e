/** Queries about the operating system's services and network addresses. */
import { phrases, type Question } from './question.ts';
import { SECOND } from '#core/time/time.ts';

export const SYSTEM_QUESTIONS = [
  {
    name: 'services',
    summary: 'running and failed systemd services, and failing mesh services',
    needs: 'systemd; without it the values are empty',
    columns: [
      { name: 'service', unit: 'text', text: 'the unit, without `.service`', isSubject: true },
      {
        name: 'state',
        unit: 'text',
        text: '`failed`, `starting` or `running`; a stopped service has no row',
        order: ['failed', 'starting'],
        odd: { failed: 'it has failed' },
      },
    ],
    isPrivate: true,
    tookMsMax: 5 * SECOND,
    speech: {
      nouns: phrases('service, daemon, systemd, unit'),
      adjectives: [
        {
          says: phrases('failed, failing, fail, fails, failure, crashed, crash, crashing, died'),
          column: 'service',
          is: 'exists',
          value: 0,
          match: { state: 'failed' },
        },
      ],
    },
  },
  {
    name: 'addresses',
    summary: 'IP and MAC addresses',
    needs: 'a network interface',
    columns: [
      { name: 'interface', unit: 'text', text: '`eth0`', isSubject: true },
      { name: 'address', unit: 'text', text: 'IPv4 first; no loopback or link-local addresses', isSource: true },
      { name: 'mac', unit: 'text', text: 'hardware address', isSource: true },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: { nouns: phrases('address, ip, i p, ipv4, ipv6, ip address, mac address, local ip, local address') },
  },
] as const satisfies readonly Question[];
