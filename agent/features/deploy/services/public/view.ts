import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';

export type ServiceView = OutputOf<Api['services.list']>[number];

/** Begins the reason for undoing an update whose version was not at fault. */
export const INTERRUPTED_UPDATE = 'the update was interrupted';
