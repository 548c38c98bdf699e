import type { Examples } from '../example.ts';

export const api: Examples = {
  'board.interfaces': { node: 'a' },
};

export const peer: Examples = {
  'board.report': {},
};
