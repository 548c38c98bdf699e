import type { Examples } from '../example.ts';

export const api: Examples = {
  'support.bundle': {},
  'support.check': { node: 'a' },
};

export const peer: Examples = {
  'support.sections': {},
  'support.check-here': {},
};
