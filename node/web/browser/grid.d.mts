import type { Strategy } from "../src/api.gen";

export const grid: Strategy;
export const perpetualGrids: [long: Strategy, short: Strategy];
