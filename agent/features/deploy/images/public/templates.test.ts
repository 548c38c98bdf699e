import { expect, test } from 'vitest';
import { withoutLinkFlags } from '../dockerfile.ts';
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

test('--link is left out only as a flag of COPY and ADD', () => {
  const kept = 'RUN cp --link a b\nRUN <<END\nCOPY --link a b\nEND\n';
  expect(withoutLinkFlags(`copy --link \\\n --from=a b c\nADD --chown=1 --link=true a b\n${kept}`)).toBe(
    `copy  --from=a b c\nADD --chown=1 a b\n${kept}`,
  );
});
