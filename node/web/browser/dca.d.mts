import type { Strategy } from "../src/api.gen";

export const dca: Strategy;
