import type { Examples } from '../example.ts';
import { PUBLIC_FILE } from '../scene.ts';

const wanted = { packages: [], files: [{ path: PUBLIC_FILE, digest: '0'.repeat(64) }] };

export const api: Examples = {
  'apply.compare': { node: 'a', ...wanted },
};

export const peer: Examples = {
  'apply.compare': wanted,
};
