import * as z from 'zod';
import { access, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { MODE_KEY, RELEASE_PREFIX } from './runner.ts';

export const rules: readonly WriteRule[] = [
  onPut(MODE_KEY, z.string(), (_rest, mode) => [access(`set Sentinel's mode to ${mode}`)]),
  onPut(RELEASE_PREFIX, z.string(), (node, _claimedName, { nameOf }) => [
    access(`release ${nameOf(node)} from Sentinel's restrictions`),
  ]),
];
