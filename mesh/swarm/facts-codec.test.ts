import { expect, it } from 'vitest';
import { decodeCapabilities, encodeCapabilities } from './facts-codec.ts';

it('a node with more skills and labels than are read is heard with the first of them', () => {
  const skills = Array.from({ length: 70 }, (_, at) => `shelf${String(at)}=yes`);
  const body = encodeCapabilities('attic', {
    agentVersion: '1',
    arch: 'arm64',
    os: 'Debian',
    kernel: '6.1',
    profile: 'generic',
    model: null,
    cpu: { model: null, cores: 4, maxMhz: null },
    memoryBytes: 1,
    gpu: null,
    storage: { kind: 'sd', bytes: 2, freeBytes: 1 },
    skills,
    macs: [],
  });
  expect(decodeCapabilities(body)?.capabilities.skills).toEqual(skills.slice(0, 64));
});
