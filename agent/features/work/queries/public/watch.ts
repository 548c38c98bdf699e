/** Queries about a machine's links, weak points, ports and logs. */
import { SECOND } from '#core/time/time.ts';
import { phrases, type Question } from './question.ts';

export const OUTDATED = 'outdated packages';
const PENDING_UPDATES = { column: 'count', is: 'exists', value: 0, match: { finding: OUTDATED } } as const;

export const WATCH_QUESTIONS = [
  {
    name: 'ping',
    summary: 'round-trip time to each other node',
    needs: 'links to other members',
    columns: [
      { name: 'to', unit: 'text', text: 'the other node', isSubject: true },
      { name: 'time', unit: 'ms', text: 'round-trip time; empty without a link' },
    ],
    matrix: { by: 'to', value: 'time' },
    isPrivate: false,
    tookMsMax: 15 * SECOND,
    speech: {
      nouns:
        phrases(`ping, ping matrix, ping time, latency, latencies, link, rtt, round trip, round trip time, round-trip time, response time, lag, connectivity,
        reach each other, see each other, talk to each other, reach the others, reach one another, can reach, reach, talk to, answer each other, respond to each other, communicate, pinging, delay`),
      generic: phrases('network, connection, fast, each other, the others, the other nodes'),
      measure: 'time',
      above: ['slower'],
      below: ['faster'],
    },
  },
  {
    name: 'security',
    summary: 'accounts, keys, sudo rules, SSH settings, listeners, start-up entries, risky files and pending updates',
    needs: '/proc; for outdated packages, apt',
    columns: [
      {
        name: 'finding',
        unit: 'text',
        text: '`account`, `password of`, `group member`, `SSH key`, `sudo rule`, `start-up entry`, `system setting`, `system program`, `preloaded library`, `security updates`, `scan`, `open port`, `setuid file`, `file that all may change`, `SSH setting`, `failed logins`, `outdated packages`',
        isSubject: true,
      },
      { name: 'what', unit: 'text', text: 'which', isSubject: true },
      { name: 'count', unit: 'count', text: 'a count; empty for a single item' },
      {
        name: 'risk',
        unit: 'text',
        text: "`high`, `medium` or `low` if there is a reason; `none` for the mesh's own ports",
      },
      { name: 'reason', unit: 'text', text: 'why it is suspicious, or since when it is new or changed' },
    ],
    isJudged: true,
    subjects: [OUTDATED],
    isPrivate: true,
    // A repeated scan first waits as long as the last one took.
    tookMsMax: 2 * 60 * SECOND,
    speech: {
      nouns:
        phrases(`security, secure, securely, insecure, hardened, security hole, security risk, weakness, vulnerability, vulnerabilities, vulnerable, failed login, failed login attempt, failed ssh login, failed ssh login attempt,
        package, outdated, setuid, setuid file, ssh setting, weak ssh setting, failed to log in, root login, password login, break in, break into, tried to break in, tried to break into, intrusion, tampering, tampered with, messing with, messed with, login, login attempt, tried logging in, ssh key, authorized key, user account, sudoers, malware, rootkit, backdoor, sudo rule, world-writable, trying to log in, tried to log in, trying to break in, trying to get in, break-in attempt, login attempt, login failure, weak spot, weakness, security hole, security risk`),
      adjectives: [
        {
          says: phrases(`updates, upgrades, patches, pending update, out of date, out-of-date, need updating, need an update, need update, need to be updated, need upgrading,
            need patching, due for an update, upgradable, package to update, package to upgrade, anything to update, anything to upgrade, update available, can be updated, can be upgraded, update status`),
          ...PENDING_UPDATES,
        },
        { says: phrases('up to date, up-to-date, patched'), ...PENDING_UPDATES, rows: 'none' },
      ],
      implied: phrases('scan, audit, scanning'),
    },
  },
  {
    name: 'ports',
    summary: 'TCP ports that another node can reach, compared with the local listeners',
    needs: 'a link to a member that runs the scan',
    columns: [
      { name: 'port', unit: 'text', text: '`tcp 22`', isSubject: true },
      { name: 'service', unit: 'text', text: 'the usual service on this port' },
      {
        name: 'state',
        unit: 'text',
        text: '`open`; `closed from outside`: a process listens, but a firewall blocks it; `open, not listed`: it accepts connections, but no local listener is known',
        odd: {
          'closed from outside': 'a process listens, but other nodes cannot connect',
          'open, not listed': 'open, but no local listener is known',
        },
      },
      { name: 'from', unit: 'text', text: 'the node that ran the scan', isSource: true },
    ],
    isPrivate: true,
    tookMsMax: 120 * SECOND,
    speech: {
      nouns: phrases('port, portscan, listening, listen, exposed, expose, exposing, tcp, can be reached, listener'),
      generic: ['open'],
      isForeign: true,
    },
  },
  {
    name: 'logs',
    summary: 'warnings and errors in the system log in the last hour',
    needs: "the journal, syslog's files, or the kernel's log",
    columns: [
      {
        name: 'severity',
        unit: 'text',
        text: '`critical`, `error`, `warning`; empty if the log has no level and the text suggests a problem',
        order: ['critical', 'error', 'warning'],
      },
      {
        name: 'count',
        unit: 'count',
        text: 'occurrences; messages that differ only in numbers, times and addresses count as one',
      },
      { name: 'ago', unit: 'seconds', text: 'time since the last occurrence' },
      { name: 'program', unit: 'text', text: 'the program that logged it', isSubject: true },
      { name: 'message', unit: 'text', text: 'the latest message', isSubject: true, isSentence: true },
    ],
    isPrivate: true,
    tookMsMax: 15 * SECOND,
    speech: {
      nouns:
        phrases(`log, system log, syslog, log message, log entry, log entries, log file, journal, error, error message, warning, kernel log, kernel message, kernel error,
        dmesg, complaining about, complaint`),
      adjectives: [
        {
          says: phrases(
            'have error, has error, with error, have warning, has warning, with warning, logging error, logged error, throwing error',
          ),
          column: 'message',
          is: 'exists',
          value: 0,
        },
      ],
      isForeign: true,
    },
  },
] as const satisfies readonly Question[];
