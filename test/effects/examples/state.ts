import type { Examples } from '../example.ts';

export const api: Examples = {
  'state.dismiss': { node: 'a' },
};

export const peer: Examples = {
  'state.dismiss-here': { dryRun: false },
};
