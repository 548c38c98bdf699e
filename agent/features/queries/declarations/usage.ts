/** Questions about how much of a machine is in use. */
import { SECOND } from '#core/time/time.ts';
import type { Question } from '#agent/features/queries/declarations/question.ts';

export const USAGE_QUESTIONS = [
  {
    name: 'disk',
    summary: 'how full its disks are',
    needs: 'a mounted file system',
    columns: [
      { name: 'mount', unit: 'text', text: 'where the file system is', isSubject: true },
      { name: 'size', unit: 'bytes', text: 'all of it' },
      { name: 'free', unit: 'bytes', text: 'what is left' },
      { name: 'used', unit: 'percent', text: 'share in use' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: ['disk', 'disks', 'disk usage', 'disk space', 'storage', 'space'],
      adjectives: [
        {
          says: [
            'full',
            'low on disk',
            'low on disk space',
            'low on space',
            'low on storage',
            'running out of disk space',
            'running out of space',
            'running out of disk',
            'full disk',
            'full disks',
          ],
          column: 'used',
          is: '>=',
          value: 85,
        },
      ],
      most: ['fullest', 'fullest disk', 'fullest disks'],
      least: ['emptiest', 'emptiest disk'],
      measure: 'used',
      free: 'free',
    },
  },
  {
    name: 'memory',
    summary: 'how much memory is in use',
    needs: '/proc/meminfo',
    columns: [
      { name: 'size', unit: 'bytes', text: 'all of it' },
      { name: 'free', unit: 'bytes', text: 'what programs can still have' },
      { name: 'used', unit: 'percent', text: 'share in use' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: ['memory', 'memory usage', 'ram', 'ram usage'],
      adjectives: [{ says: ['low on memory', 'low on ram', 'running out of memory', 'running out of ram'], column: 'used', is: '>=', value: 85 }],
      measure: 'used',
      free: 'free',
    },
  },
  {
    name: 'load',
    summary: 'how busy it is, and since when it runs',
    needs: '/proc/loadavg',
    columns: [
      { name: 'busy', unit: 'percent', text: 'processes that want a processor, as a share of the processors; last minute' },
      { name: 'uptime', unit: 'seconds', text: 'since its last start' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: ['load', 'cpu load', 'cpu usage', 'uptime', 'uptimes', 'up'],
      adjectives: [
        { says: ['busy', 'overloaded', 'under load'], column: 'busy', is: '>=', value: 75 },
        { says: ['idle'], column: 'busy', is: '<=', value: 10 },
      ],
      most: ['busiest'],
      least: ['idlest'],
      measure: 'busy',
    },
  },
  {
    name: 'processes',
    summary: 'its largest programs',
    needs: '/proc',
    columns: [
      { name: 'program', unit: 'text', text: 'name', isSubject: true },
      { name: 'count', unit: 'count', text: 'processes of that name' },
      { name: 'memory', unit: 'bytes', text: 'what they hold together' },
    ],
    isPrivate: true,
    tookMsMax: 5 * SECOND,
    speech: {
      nouns: [
        'processes',
        'programs',
        'largest processes',
        'largest programs',
        'top processes',
        'runs on',
        'running on',
        'programs use the most memory',
        'processes use the most memory',
      ],
    },
  },
] as const satisfies readonly Question[];
