/** Apps have no API methods of their own: the app commands use the methods of the services feature. */
import type { Contract } from '#agent/platform/contract/contract.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';

export const contract = { errors } as const satisfies Contract;
