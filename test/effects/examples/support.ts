import type { Examples } from '../example.ts';

export const api: Examples = {
  'support.bundle': {},
};

export const peer: Examples = {
  'support.sections': {},
};
