/** The guides that need no scene. */
import { guideNames } from './examples.ts';
import { followGuides } from './follow.ts';
import { scenes } from './scenes.ts';

followGuides(guideNames().filter((name) => !(name in scenes)));
