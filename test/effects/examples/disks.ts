import type { Examples } from '../example.ts';

export const api: Examples = {
  'disks.list': { node: 'a' },
  'disks.plan': { path: null },
};

export const peer: Examples = {
  'disks.report': {},
};
