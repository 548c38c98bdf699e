import { dismissData, removeService, restartContainers, setOnNode, spreadApps } from './public/changes.ts';
import { confirmNode, prepareNode } from './public/node-changes.ts';

export const changes = [removeService, dismissData, setOnNode, spreadApps, restartContainers, confirmNode, prepareNode];
