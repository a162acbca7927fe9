declare module "virtual:manual" {
    const pages: import("./search.ts").ManualPage[];
    export default pages;
}
