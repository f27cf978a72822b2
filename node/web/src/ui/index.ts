// The components that all views use.

export * from "./answer";
export * from "./controls";
export * from "./dialog";
export * from "./fields";
export * from "./gauge";
export * from "./icon";
export * from "./lines";
export * from "./menu";
export * from "./panel";
export * from "./signs";
export * from "./table";
