/* global document, getComputedStyle, innerHeight, innerWidth, window */
// This script runs in the page and reports faults of layout and contrast.

/** @param {string} colour */
function luminance(colour) {
    const [r, g, b] = (colour.match(/[\d.]+/g) ?? []).map((each) => Number(each) / 255)
        .map((each) => each <= 0.04045 ? each / 12.92 : ((each + 0.055) / 1.055) ** 2.4);
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}

/** @param {Element} element @returns {string} */
function backgroundOf(element) {
    const own = getComputedStyle(element).backgroundColor;
    return own.startsWith('rgba') && element.parentElement ? backgroundOf(element.parentElement) : own;
}

Object.assign(window, {faultsOfLooks() {
    const faults = [];
    if (document.documentElement.scrollWidth > innerWidth) faults.push('it scrolls sideways');
    for (const element of document.querySelectorAll('body *')) {
        const {width, height} = element.getBoundingClientRect();
        if (width <= 1 || element.matches('.skip')) continue;
        const called = `${element.tagName} ${element.textContent?.slice(0, 40)}`;
        const style = getComputedStyle(element);
        const [dark, light] = [luminance(style.color), luminance(backgroundOf(element))].sort((a, b) => a - b);
        if ((light + 0.05) / (dark + 0.05) < 4.5 || style.opacity !== '1') faults.push(`${called}: too little contrast`);
        if (element.matches('dialog .acts button') && element.getBoundingClientRect().bottom > Math.min(innerHeight, element.closest('dialog')?.getBoundingClientRect().bottom ?? 0)) faults.push(`${called}: below the fold`);
        if (element.matches('th, .missing td') && element.scrollWidth > element.clientWidth) faults.push(`${called}: does not fit`);
        const isTarget = element.matches('a, button, input') && !element.matches('h1 a');
        if (isTarget && innerWidth < 760 && Math.min(width, height) < 24) faults.push(`${called}: too small for a finger`);
    }
    return faults;
}});
