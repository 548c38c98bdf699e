/** How a problem's code is said to an owner who knows nothing of the mesh's internals. */

/**
 * Templates. `{nodes}` and `{apps}` are lists, and `{is|are}` agrees with the list before it. `{self}` is the node that
 * is asked. `{text}` and `{title}` are the problem's own. Without a step, the problem's `next` is plain enough.
 */
export type Wording = readonly [headline: string, data: string, step?: string];

/** The wording of each problem, keyed by its code. A key of the form `CODE SEVERITY` takes precedence. */
export type Wordings = Readonly<Record<string, Wording>>;

/** The data statement for a problem code that never affects data. Any other statement in the same entry replaces it. */
export const UNAFFECTED = 'This does not affect your data.';
export const UNKNOWN = 'Whether data is affected is not known.';

export const CANNOT_SAVE = 'New data may not be saved there.';
export const MAY_BE_DAMAGED = 'Data on that disk may be damaged.';
export const MAY_BE_EXPOSED = 'Somebody else may have access to your data.';
export const RESTART = 'If this lasts, restart {nodes}.';
