import bases from '#scripts/executable/laptop-bases.json' with { type: 'json' };
import { nodeBase } from '#scripts/executable/node-base.ts';

/** The path of Node for Windows. The first call needs npm's registry, so it must come from outside the lab. */
export const windowsNode = (): Promise<string> => nodeBase(bases['node26.15.0-win-x64'].base, () => undefined);
