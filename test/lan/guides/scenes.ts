/** The scenes of all guides, by the guide's file name. */
import type { Scenes } from './scene.ts';
import { apps } from './scenes/apps.ts';
import { data } from './scenes/data.ts';
import { joining } from './scenes/joining.ts';
import { nodes } from './scenes/nodes.ts';
import { work } from './scenes/work.ts';

export const scenes: Scenes = { ...apps, ...data, ...joining, ...nodes, ...work };
