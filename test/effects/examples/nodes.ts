import type { Examples } from '../example.ts';

export const api: Examples = {
  drain: { node: 'c', isOver: true },
  'drain-view': { node: 'c' },
};
