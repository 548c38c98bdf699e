/** Apps have no methods of their own: the commands use those of services. */
import type { Contract } from '#agent/platform/contract/contract.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';

export const contract = { errors } as const satisfies Contract;
