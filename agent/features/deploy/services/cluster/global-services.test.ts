import { expect, test } from 'vitest';
import { isProtected } from '#agent/platform/definitions/protected-services.ts';
import { refusalOf } from './nodes.ts';
import { serviceSpec } from '../public/spec.ts';
import { packSpec, storedSpec } from '../public/stored-spec.ts';
import { versionOf } from '../public/versions.ts';

const spec = serviceSpec.parse({ command: ['probe'], mode: 'global' });

test('release 0.3 neither reads nor gets a global service', () => {
  expect(serviceSpec.loose().safeParse(packSpec(spec)).success).toBe(false);
  expect(storedSpec.parse(packSpec(spec))).toEqual(spec);
  expect(refusalOf({ refusal: null, specFormat: 2 }, spec)).toContain('too old');
});

test('an approved version covers the mode, but not the stages', () => {
  expect(versionOf({ ...spec, mode: undefined })).not.toBe(versionOf(spec));
  expect(versionOf({ ...spec, canary: 'a', updateParallelism: 2 })).toBe(versionOf(spec));
});

test("a node's volumes are protected with their service", () => {
  const local = new Map([['services/trusted/protected/probe', {}]]);
  expect(isProtected({ store: { raw: { local } } }, 'probe@attic')).toBe(true);
});
