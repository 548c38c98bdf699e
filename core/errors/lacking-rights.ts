/** A right that an approval can give to one command (docs/internals/authority.md#permits). */
export interface Right {
  /** Completes "NODE wants to …", and names what it concerns. Every role may read it. */
  readonly action: string;
  /** Narrows the action. It may hold the arguments of a command, so viewers and users do not see it. */
  readonly detail?: string | undefined;
  /** True if the texts say everything that matters about the call, so that one approval may cover several calls. */
  readonly isComplete?: true | undefined;
}

/** The part of a refusal which says that an approval can replace an admin's key. */
export interface LackingRights {
  readonly rights: readonly Right[];
  /** The secret with which the refused caller may request that approval. Only a node's own socket gets one. */
  readonly ticket?: string | undefined;
}

/** Parses that part of an untrusted error report. Returns undefined if it is missing or malformed. */
export function parseLackingRights(value: unknown): LackingRights | undefined {
  const { rights, ticket } = (value ?? {}) as Partial<Record<keyof LackingRights, unknown>>;
  if (!Array.isArray(rights) || !rights.every(isRight)) return undefined;
  return { rights, ...(typeof ticket === 'string' && { ticket }) };
}

function isRight(item: Partial<Record<keyof Right, unknown>> | null): item is Right {
  return typeof item?.action === 'string' && typeof (item.detail ?? '') === 'string';
}
