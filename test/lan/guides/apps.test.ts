import { followGuides } from './follow.ts';
import { apps } from './scenes/apps.ts';

followGuides(Object.keys(apps));
