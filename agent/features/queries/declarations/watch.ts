/** Questions about what goes on around a machine: links, weak points, ports, complaints. */
import { SECOND } from '#core/time/time.ts';
import type { Question } from '#agent/features/queries/declarations/question.ts';

export const WATCH_QUESTIONS = [
  {
    name: 'ping',
    summary: 'how fast it reaches each of the others',
    needs: 'links to other members',
    columns: [
      { name: 'to', unit: 'text', text: 'the other node', isSubject: true },
      { name: 'time', unit: 'ms', text: 'there and back over the link; empty where there is none' },
    ],
    matrix: { by: 'to', value: 'time' },
    isPrivate: false,
    tookMsMax: 15 * SECOND,
    speech: { nouns: ['ping', 'ping matrix', 'latency', 'latencies', 'links', 'fast'] },
  },
  {
    name: 'security',
    summary: 'what could be used against it: open ports, risky files, weak SSH settings, failed logins, outdated packages',
    needs: '/proc; for outdated packages, apt',
    columns: [
      {
        name: 'finding',
        unit: 'text',
        text: '`open port`, `setuid file`, `file that all may change`, `SSH setting`, `failed logins`, `outdated packages`',
        isSubject: true,
      },
      { name: 'what', unit: 'text', text: 'which', isSubject: true },
      { name: 'count', unit: 'count', text: 'how many; empty for one thing' },
    ],
    isPrivate: true,
    tookMsMax: 60 * SECOND,
    speech: {
      nouns: ['security', 'security scan', 'security check', 'security problems', 'failed logins', 'outdated packages', 'packages', 'outdated'],
      implied: ['scan', 'audit'],
    },
  },
  {
    name: 'ports',
    summary: 'which TCP ports others really reach there: knocked at from outside, and compared with what the machine knows of',
    needs: 'a link to a member that knocks',
    columns: [
      { name: 'port', unit: 'text', text: '`tcp 22`', isSubject: true },
      { name: 'service', unit: 'text', text: 'what usually listens there' },
      {
        name: 'state',
        unit: 'text',
        text: '`open`; `closed from outside`: something listens, and a firewall or the like keeps others away; `open, not listed`: it answers, and the machine itself knows of no listener',
        odd: {
          'closed from outside': 'something listens, and others do not get through',
          'open, not listed': 'open, and the machine itself knows of nothing that listens there',
        },
      },
      { name: 'from', unit: 'text', text: 'the node that has knocked', isSource: true },
    ],
    isPrivate: true,
    tookMsMax: 120 * SECOND,
    speech: {
      nouns: [
        'open ports',
        'ports are open',
        'ports open',
        'are open',
        'is open',
        'have open',
        'has open',
        'port scan',
        'listening',
        'listening ports',
        'reachable',
        'reachable ports',
      ],
      isForeign: true,
    },
  },
  {
    name: 'logs',
    summary: 'warnings and worse in its system log in the last hour',
    needs: "the journal, syslog's files, or the kernel's log",
    columns: [
      {
        name: 'severity',
        unit: 'text',
        text: '`critical`, `error`, `warning`; empty where the log does not say, and the words are those of trouble',
        order: ['critical', 'error', 'warning'],
      },
      { name: 'count', unit: 'count', text: 'how often; messages that differ only in numbers, times and addresses count as one' },
      { name: 'ago', unit: 'seconds', text: 'since it was last said' },
      { name: 'program', unit: 'text', text: 'who says so', isSubject: true },
      { name: 'message', unit: 'text', text: 'the last of them', isSubject: true, isSentence: true },
    ],
    isPrivate: true,
    tookMsMax: 15 * SECOND,
    speech: {
      nouns: [
        'log',
        'system log',
        'system logs',
        'log messages',
        'log entries',
        'logs of the last hour',
        'journal',
        'error',
        'errors',
        'error messages',
        'warnings',
        'kernel log',
        'kernel messages',
      ],
      adjectives: [
        { says: ['have errors', 'has errors', 'with errors', 'have warnings', 'has warnings', 'with warnings'], column: 'message', is: 'exists', value: 0 },
      ],
      isForeign: true,
    },
  },
] as const satisfies readonly Question[];
