import type { Examples } from '../example.ts';

export const api: Examples = {
  'queries.installed': {},
  ask: { question: 'temperature', on: ['a'] },
};
