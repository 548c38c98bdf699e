import type { Examples } from '../example.ts';

export const api: Examples = {
  'hardware.disk-writes': { node: 'a' },
};

export const peer: Examples = {
  'hardware.own-disk-writes': {},
};
