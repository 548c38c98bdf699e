import { expect, test } from 'vitest';
import { isProtected } from '#agent/platform/definitions/protected-services.ts';
import { serviceSpec } from '../public/spec.ts';
import { packSpec, storedSpec } from '../public/stored-spec.ts';
import { versionOf } from '../public/versions.ts';

const spec = serviceSpec.parse({ command: ['probe'], mode: 'global' });

test('a global service keeps its mode in the store', () => {
  expect(storedSpec.parse(packSpec(spec))).toEqual(spec);
});

test('an approved version covers the mode, but not the stages', () => {
  expect(versionOf({ ...spec, mode: undefined })).not.toBe(versionOf(spec));
  expect(versionOf({ ...spec, canary: 'a', updateParallelism: 2 })).toBe(versionOf(spec));
});

test("a node's volumes are protected with their service", () => {
  const local = new Map([['services/trusted/protected/probe', {}]]);
  expect(isProtected({ store: { raw: { local } } }, 'probe@attic')).toBe(true);
});
