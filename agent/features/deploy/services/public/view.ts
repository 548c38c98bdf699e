import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';

export type ServiceView = OutputOf<Api['services.list']>[number];
