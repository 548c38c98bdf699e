import { endBackups } from './public/changes.ts';
import { replaceNode } from './public/replacement-change.ts';

export const changes = [endBackups, replaceNode];
