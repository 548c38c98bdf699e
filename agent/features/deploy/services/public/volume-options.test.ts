import { expect, test } from 'vitest';
import { parseVolume, withVolumes } from './volume-options.ts';
import { volumesSpec } from './volume-spec.ts';

const specOf = (text) => volumesSpec.parse(withVolumes({ data: { copies: 2 } }, [parseVolume(text)]));

test('--volume sets a window, and keeps the options that it does not name', () => {
  expect(specOf('data:/srv,window=1m')).toEqual({ data: { copies: 2, windowMs: 60_000 } });
  expect(specOf('data,window=2s,copies=3')).toEqual({ data: { copies: 3, windowMs: 2_000 } });
  expect(() => specOf('data,window=soon')).toThrow('is not a volume');
  expect(() => specOf('data,window=1s')).toThrow('from 2s to 15m');
});
