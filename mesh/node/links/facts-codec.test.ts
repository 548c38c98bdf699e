import { expect, it } from 'vitest';
import { decodeCapabilities, encodeCapabilities } from './facts-codec.ts';

it.each([
  ['are read', 'yes', 64],
  ['a frame holds', 'y'.repeat(63), 39],
])('a node with more skills and labels than %s is heard with the first of them', (_, value, count) => {
  const skills = Array.from({ length: 70 }, (_, at) => `shelf${String(at)}=${value}`);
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
  expect(decodeCapabilities(body)?.capabilities.skills).toEqual(skills.slice(0, count));
});
