/** Questions about what a machine is, and how it is. */
import { SECOND } from '#core/time/time.ts';
import type { Question } from '#agent/features/queries/declarations/question.ts';

export const MACHINE_QUESTIONS = [
  {
    name: 'inventory',
    summary: 'what the machine is',
    needs: 'nothing but the agent',
    columns: [
      { name: 'model', unit: 'text', text: "the board's or machine's own name" },
      { name: 'arch', unit: 'text', text: '`arm64`, `x64`' },
      { name: 'cores', unit: 'count', text: 'processors' },
      { name: 'memory', unit: 'bytes', text: 'all of it' },
      { name: 'os', unit: 'text', text: 'system' },
      { name: 'kernel', unit: 'text', text: 'its release' },
      { name: 'agent', unit: 'text', text: 'version of the agent' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: [
        'inventory',
        'hardware',
        'kernel',
        'kernels',
        'kernel version',
        'kernel versions',
        'agent version',
        'agent versions',
        'model',
        'models',
        'system',
        'systems',
      ],
    },
  },
  {
    name: 'health',
    summary: 'what is wrong with it now',
    needs: 'nothing but the agent',
    columns: [
      { name: 'condition', unit: 'text', text: '`hot`, `under-voltage`, …; no row where there is none', isSubject: true },
      { name: 'severity', unit: 'text', text: '`notice`, `warning`, `critical`' },
      { name: 'cause', unit: 'text', text: 'in words, with the value' },
    ],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: ['health', 'health check', 'condition', 'conditions', 'wrong', 'problems'],
      adjectives: [{ says: ['unhealthy', 'in trouble', 'have problems', 'has problems', 'sick'], column: 'condition', is: 'exists', value: 0 }],
      implied: ['check', 'how is', 'how are', 'ok', 'okay', 'healthy', 'fine'],
    },
  },
  {
    name: 'temperature',
    summary: 'how hot its processor is',
    needs: 'a sensor; without one the value is empty',
    columns: [{ name: 'temperature', unit: 'celsius', text: 'the hottest sensor; empty where there is none' }],
    isPrivate: false,
    tookMsMax: 2 * SECOND,
    speech: {
      nouns: ['temperature', 'temperatures', 'heat', 'cpu temperature', 'cpu temperatures'],
      adjectives: [
        { says: ['hot', 'too hot', 'overheating', 'overheated'], column: 'temperature', is: '>=', value: 70 },
        { says: ['cool', 'cold'], column: 'temperature', is: '<=', value: 40 },
      ],
      most: ['hottest', 'warmest'],
      least: ['coolest', 'coldest'],
      measure: 'temperature',
      units: ['degrees', 'degree', '°c', 'c', 'celsius', 'degrees celsius'],
      above: ['hotter than', 'warmer than'],
      below: ['cooler than', 'colder than'],
    },
  },
] as const satisfies readonly Question[];
