import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { ignoreLostQuorum } from './store.ts';

test('background work ignores a lost quorum, and no refused write', () => {
  expect(() => ignoreLostQuorum(new Fault(STORE_ERRORS.unavailable, 'no quorum'))).not.toThrow();
  expect(() => ignoreLostQuorum(new Fault(STORE_ERRORS.forbidden, 'only voters'))).toThrow('only voters');
});
