import type { Examples } from '../example.ts';

export const api: Examples = {
  'disks.list': { node: 'a' },
  'objects.move': { path: null },
  'disks.plan': { path: null },
};

export const peer: Examples = {
  'disks.report': {},
};
