/** The page has no methods of its own. */
import type { Contract } from '#agent/platform/contract/contract.ts';
import { errors } from './errors.ts';

export const contract = { errors } as const satisfies Contract;
