import type { Examples } from '../example.ts';

export const api: Examples = {
  'holds.list': {},
  'holds.override': { node: 'a' },
};

export const peer: Examples = {
  'holds.check': { what: 'the reboot' },
  'holds.read': {},
  'holds.withdraw': { what: 'the reboot' },
  'holds.override-here': { dryRun: false },
};
