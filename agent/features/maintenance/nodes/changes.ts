import { leaveMesh } from './leave-change.ts';
import { drainNode, markRemote, retireNode } from './public/drain-changes.ts';
import { closeNode, forgetNode } from './public/removal-changes.ts';

export const changes = [drainNode, retireNode, markRemote, forgetNode, closeNode, leaveMesh];
