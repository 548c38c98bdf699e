import { followGuides } from './follow.ts';
import { work } from './scenes/work.ts';

followGuides(Object.keys(work));
