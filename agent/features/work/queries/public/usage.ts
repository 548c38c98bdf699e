/** Queries about how much of a machine is in use. */
import { SECOND } from '#core/time/time.ts';
import { phrases, type Question } from './question.ts';

export const USAGE_QUESTIONS = [
  {
    name: 'disk',
    summary: 'disk usage',
    needs: 'a mounted file system',
    columns: [
      { name: 'mount', unit: 'text', text: 'the mount point', isSubject: true },
      { name: 'size', unit: 'bytes', text: 'total size' },
      { name: 'free', unit: 'bytes', text: 'free space' },
      { name: 'used', unit: 'percent', text: 'share in use' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: phrases(
        'disk, disc, storage, drive, hard drive, hard disk, hdd, ssd, sd card, sd, filesystem, file system, partition, volume, mount, df',
      ),
      columns: { free: phrases('space, room') },
      adjectives: [
        {
          says: phrases('full, nearly full, almost full, close to full, filling up, filled up, filled, packed'),
          column: 'used',
          is: '>=',
          value: 85,
        },
      ],
      most: phrases('fullest, closest to full, closest to being full, closest to running out, closest to filling up'),
      least: ['emptiest'],
      above: ['fuller'],
      measure: 'used',
      free: 'free',
    },
  },
  {
    name: 'memory',
    summary: 'memory usage',
    needs: '/proc/meminfo',
    columns: [
      { name: 'size', unit: 'bytes', text: 'total size' },
      { name: 'free', unit: 'bytes', text: 'memory available to programs' },
      { name: 'used', unit: 'percent', text: 'share in use' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: phrases('memory, ram, mem'),
      adjectives: [{ says: ['memory pressure', 'under memory pressure'], column: 'used', is: '>=', value: 85 }],
      measure: 'used',
      free: 'free',
    },
  },
  {
    name: 'load',
    summary: 'load, CPU use and uptime',
    needs: '/proc/loadavg',
    columns: [
      { name: 'busy', unit: 'percent', text: 'one-minute load average as a share of the cores' },
      { name: 'uptime', unit: 'seconds', text: 'time since boot' },
      { name: 'cpu', unit: 'percent', text: 'share of processor time in use now' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: phrases(
        'load, load average, loadavg, load avg, how much work, doing anything, doing much, activity, workload, how hard, slow, sluggish, laggy',
      ),
      generic: phrases('cpu, processor'),
      columns: {
        uptime:
          phrases(`uptime, up, up time, since when, how long, how long ago, last boot, last booted, last reboot, last rebooted, last restart, last restarted, boot time, since boot,
          since reboot, since the last reboot, since last reboot, since its last reboot`),
      },
      adjectives: [
        {
          says: phrases(
            'busy, overloaded, under load, loaded, working hard, struggling, stressed, swamped, hammered, overworked, strained, under pressure, under strain, under stress',
          ),
          column: 'busy',
          is: '>=',
          value: 75,
        },
        {
          says: phrases('idle, idling, quiet, doing nothing, not doing anything, not doing much'),
          column: 'busy',
          is: '<=',
          value: 10,
        },
      ],
      most: phrases(
        'busiest, working hardest, working the hardest, hardest working, doing the most, doing the most work',
      ),
      least: phrases('idlest, quietest, doing the least, doing the least work'),
      above: ['busier'],
      measure: 'busy',
    },
  },
  {
    name: 'processes',
    summary: 'the processes that use the most memory',
    needs: '/proc',
    columns: [
      { name: 'program', unit: 'text', text: 'name', isSubject: true },
      { name: 'count', unit: 'count', text: 'processes of that name' },
      { name: 'memory', unit: 'bytes', text: 'their total memory' },
    ],
    isPrivate: true,
    tookMsMax: 5 * SECOND,
    speech: {
      nouns: phrases(
        'process, processes, program, app, application, proc, ps, hog, consumer, memory hog, ram hog, memory consumer, memory user',
      ),
      measure: 'memory',
    },
  },
] as const satisfies readonly Question[];
