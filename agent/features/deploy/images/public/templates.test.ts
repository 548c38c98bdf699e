import { expect, test } from 'vitest';
import { resolveTemplate } from './templates.ts';

const templates = {
  template: '# %%NOTE%%\nFROM %%BALENA_MACHINE_NAME%%:%%RESIN_ARCH%%',
  amd64: 'FROM pc',
  nuc: 'FROM nuc',
};

test.each([
  ['arm64', {}, '# %%NOTE%%\nFROM generic-aarch64:aarch64'],
  ['arm64', { BALENA_MACHINE_NAME: 'raspberrypi5' }, '# %%NOTE%%\nFROM raspberrypi5:aarch64'],
  ['x64', {}, 'FROM pc'],
  ['x64', { BALENA_MACHINE_NAME: 'nuc' }, 'FROM nuc'],
])('the template for %s with %j', (architecture, args, text) => {
  expect(resolveTemplate(templates, architecture, args)).toBe(text);
});

test('a missing template or variable is named', () => {
  expect(() => resolveTemplate({ amd64: '' }, 'arm64', {})).toThrow('Dockerfile.aarch64');
  expect(() => resolveTemplate({ template: 'ENV A=%%BALENA_RELEASE_HASH%%' }, 'x64', {})).toThrow('RELEASE_HASH');
});
