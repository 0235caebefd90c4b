/** The most typical load shape. It has a file of its own, so that `.ci/run` can select it. */
import { testShapes } from './load-shape.ts';

testShapes(['read']);
