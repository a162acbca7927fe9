//! Draws a view: in a corner, or over all monitors.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use winsafe::{
    self as w, AnyResult, HBRUSH, HFONT, HWND, HwndPlace, POINT, RECT, SIZE, co, guard::DeleteObjectGuard,
    gui, prelude::*,
};

use super::tray;
use crate::{
    app::{App, TICK},
    view::View,
};

const BUTTONS_MAX: usize = 10;
const TRAY_TICKS: u32 = 100;
const DIGITS: [co::VK; 9] = [
    co::VK::CHAR_1,
    co::VK::CHAR_2,
    co::VK::CHAR_3,
    co::VK::CHAR_4,
    co::VK::CHAR_5,
    co::VK::CHAR_6,
    co::VK::CHAR_7,
    co::VK::CHAR_8,
    co::VK::CHAR_9,
];

struct Window {
    app: RefCell<App>,
    main: gui::WindowMain,
    heading: gui::Label,
    text: gui::Edit,
    field: gui::Edit,
    note: gui::Label,
    buttons: Vec<gui::Button>,
    background: RefCell<(w::COLORREF, DeleteObjectGuard<HBRUSH>)>,
    fonts: RefCell<Vec<DeleteObjectGuard<HFONT>>>,
    has_hot_keys: Cell<bool>,
    /// The button on which the mouse or a finger has last gone down.
    touched: Cell<Option<usize>>,
    /// What the tray icon says, and for how many ticks it has done so.
    tray: Cell<(&'static str, u32)>,
}

pub fn run(app: App) -> AnyResult<()> {
    let (style, ex_style) = (co::WS::POPUP | co::WS::CLIPCHILDREN, co::WS_EX::TOPMOST);
    let main =
        gui::WindowMain::new(gui::WindowMainOpts { title: "Alphorn", style, ex_style, ..Default::default() });
    let label =
        || gui::Label::new(&main, gui::LabelOpts { control_style: co::SS::NOPREFIX, ..Default::default() });
    let button = |_| {
        gui::Button::new(&main, gui::ButtonOpts { control_style: co::BS::MULTILINE, ..Default::default() })
    };
    let text = gui::EditOpts {
        control_style: co::ES::MULTILINE | co::ES::READONLY,
        window_style: co::WS::CHILD | co::WS::VSCROLL,
        window_ex_style: co::WS_EX::LEFT,
        ..Default::default()
    };
    let black = w::COLORREF::from_rgb(0, 0, 0);
    let window = Rc::new(Window {
        app: RefCell::new(app),
        heading: label(),
        text: gui::Edit::new(&main, text),
        field: gui::Edit::new(&main, gui::EditOpts::default()),
        note: label(),
        buttons: (0..BUTTONS_MAX).map(button).collect(),
        background: RefCell::new((black, HBRUSH::CreateSolidBrush(black)?)),
        fonts: RefCell::default(),
        has_hot_keys: Cell::new(false),
        touched: Cell::default(),
        tray: Cell::default(),
        main: main.clone(),
    });
    window.listen();
    main.run_main(Some(co::SW::HIDE)).map(drop)
}

fn font(height: i32, weight: co::FW) -> w::SysResult<DeleteObjectGuard<HFONT>> {
    let (size, quality) = (SIZE::with(0, -height), co::QUALITY::CLEARTYPE);
    HFONT::CreateFont(
        size,
        0,
        0,
        weight,
        false,
        false,
        false,
        co::CHARSET::DEFAULT,
        co::OUT_PRECIS::DEFAULT,
        co::CLIP::DEFAULT_PRECIS,
        quality,
        co::PITCH::DEFAULT,
        "Segoe UI",
    )
}

impl Window {
    /// An error while drawing must not end the program, which still sounds.
    fn on(self: &Rc<Self>, message: co::WM, handle: fn(&Self, w::msg::Wm) -> AnyResult<()>) {
        let this = Rc::clone(self);
        self.main.on().wm(message, move |message| Ok(handle(&this, message).map_or(0, |()| 0)));
    }

    fn listen(self: &Rc<Self>) {
        let this = Rc::clone(self);
        self.main.on().wm_create(move |_| {
            Ok(this.main.hwnd().SetTimer(1, TICK.as_millis() as u32, None).map(|_| 0)?)
        });
        let this = Rc::clone(self);
        self.main.on().wm_timer(1, move || this.tick().or(Ok(())));
        self.on(co::WM::CLOSE, |this, _| Ok(this.app.try_borrow_mut().map(|mut app| app.close_window())?));
        self.on(co::WM::HOTKEY, |this, message| this.press(message.wparam));
        self.on(co::WM::DISPLAYCHANGE, |this, _| this.draw());
        self.on(tray::CLICK, |this, message| {
            if [co::WM::LBUTTONUP, co::WM::RBUTTONUP]
                .iter()
                .any(|click| click.raw() as isize == message.lparam)
            {
                this.app.try_borrow_mut()?.open_window();
            }
            Ok(())
        });
        let this = Rc::clone(self);
        self.main.on().wm_erase_bkgnd(move |message| {
            Ok(message
                .hdc
                .FillRect(this.main.hwnd().GetClientRect()?, &this.background.borrow().1)
                .map_or(0, |()| 1))
        });
        let this = Rc::clone(self);
        self.main.on().wm_ctl_color_static(move |message| {
            let (colour, brush) = &*this.background.borrow();
            let _the_default_colours_serve = message
                .hdc
                .SetBkColor(*colour)
                .and_then(|_| message.hdc.SetTextColor(w::COLORREF::from_rgb(255, 255, 255)));
            // SAFETY: the brush is only replaced between messages.
            #[expect(unsafe_code, reason = "the message returns a copy of a handle")]
            Ok(unsafe { brush.raw_copy() })
        });
        let this = Rc::clone(self);
        self.main.on().wm_command_acc_menu(co::DLGID::OK.raw(), move || {
            if HWND::GetFocus().as_ref() == Some(this.field.hwnd()) { this.press(0) } else { Ok(()) }
        });
        for (index, button) in self.buttons.iter().enumerate() {
            let this = Rc::clone(self);
            button.on().bn_clicked(move || this.click(index));
        }
        self.on(co::WM::PARENTNOTIFY, |this, _| {
            let control = HWND::WindowFromPoint(w::GetCursorPos()?);
            this.touched.set(this.buttons.iter().position(|button| Some(button.hwnd()) == control.as_ref()));
            Ok(())
        });
    }

    /// Windows reports the space bar and Enter as clicks too, and arrow keys move the focus to any button.
    fn click(&self, index: usize) -> AnyResult<()> {
        let is_unasked = self.app.try_borrow()?.view().is_some_and(|view| view.is_unasked);
        if self.touched.take() == Some(index) || !is_unasked { self.press(index) } else { Ok(()) }
    }

    fn press(&self, index: usize) -> AnyResult<()> {
        let field = self.field.text().unwrap_or_default();
        self.app.try_borrow_mut()?.press(index, &field);
        Ok(())
    }

    fn tick(&self) -> AnyResult<()> {
        let (has_changed, window) = (self.app.try_borrow_mut()?.tick(), self.main.hwnd());
        let drawn = if has_changed { self.draw() } else { Ok(()) };
        // Windows can refuse the focus, so the keys of a view that covers the screen do not depend on it.
        let is_in_front = HWND::GetForegroundWindow().as_ref() == Some(window);
        let wants_keys = self
            .app
            .borrow()
            .view()
            .is_some_and(|view| view.covers_screen || (view.is_unasked && is_in_front));
        if self.has_hot_keys.replace(wants_keys) != wants_keys {
            for (id, key) in (0..).zip(DIGITS) {
                let modifiers = co::MOD::CONTROL | co::MOD::SHIFT | co::MOD::NOREPEAT;
                let _another_program_has_it = if wants_keys {
                    window.RegisterHotKey(id, modifiers, key)
                } else {
                    window.UnregisterHotKey(id)
                };
            }
        }
        let (status, (shown, age)) = (self.app.borrow().status(), self.tray.get());
        self.tray.set((status.1, (age + 1) % TRAY_TICKS));
        if shown != status.1 || age == 0 {
            let folder = self.app.borrow().folder.path.clone();
            tray::show(window, &folder, status)?;
        }
        drawn
    }

    fn draw(&self) -> AnyResult<()> {
        let (window, view) = (self.main.hwnd(), self.app.try_borrow()?.view().cloned());
        let Some(view) = view else {
            window.ShowWindow(co::SW::HIDE);
            return Ok(());
        };
        let ([red, green, blue], metric) = (view.colour.rgb(), w::GetSystemMetrics);
        let colour = w::COLORREF::from_rgb(red, green, blue);
        self.background.replace((colour, HBRUSH::CreateSolidBrush(colour)?));
        window.SetWindowText(&format!("Alphorn: {}", view.heading))?;
        let screen = SIZE::with(metric(co::SM::CXSCREEN), metric(co::SM::CYSCREEN));
        let (position, size) = if view.covers_screen {
            let corner = POINT::with(metric(co::SM::XVIRTUALSCREEN), metric(co::SM::YVIRTUALSCREEN));
            self.arrange(
                &view,
                POINT::with(-corner.x, -corner.y),
                screen,
                screen.cy / if view.buttons.len() < 7 { 35 } else { 55 },
            )?;
            (corner, SIZE::with(metric(co::SM::CXVIRTUALSCREEN), metric(co::SM::CYVIRTUALSCREEN)))
        } else {
            let unit = gui::dpi_y(15);
            let height =
                self.arrange(&view, POINT::default(), SIZE::with(35 * unit, screen.cy - 6 * unit), unit)?;
            (POINT::with(screen.cx - 36 * unit, screen.cy - 4 * unit - height), SIZE::with(35 * unit, height))
        };
        window.SetWindowPos(
            HwndPlace::Place(co::HWND_PLACE::TOPMOST),
            position,
            size,
            co::SWP::SHOWWINDOW | co::SWP::NOACTIVATE,
        )?;
        if view.covers_screen || !view.is_unasked || HWND::GetForegroundWindow().as_ref() == Some(window) {
            window.SetForegroundWindow();
            // The text keeps the Tab key to itself.
            let close =
                self.buttons[..view.buttons.len().min(BUTTONS_MAX)].last().filter(|_| !view.is_unasked);
            let control = close.map_or(self.text.hwnd(), |button| button.hwnd());
            if view.field.is_some() { self.field.hwnd() } else { control }.SetFocus();
        }
        Ok(window.InvalidateRect(None, true)?)
    }

    /// Stacks the controls within `space`, and returns the height that they take. `unit` is the height of the letters.
    fn arrange(&self, view: &View, corner: POINT, space: SIZE, unit: i32) -> AnyResult<i32> {
        let fonts = vec![
            font(unit * if view.covers_screen { 22 } else { 14 } / 10, co::FW::BOLD)?,
            font(unit, co::FW::NORMAL)?,
            font(unit, co::FW::BOLD)?,
        ];
        let (margin, gap, width, device) =
            (unit * 3 / 2, unit / 2, space.cx - 3 * unit, self.main.hwnd().GetDC()?);
        let mut rows = vec![
            (self.heading.hwnd(), Some(view.heading.clone()), &fonts[0], 0),
            (self.text.hwnd(), Some(Vec::from_iter(view.text.lines()).join("\r\n")), &fonts[1], gap),
            (self.field.hwnd(), view.field.clone(), &fonts[1], gap),
            (self.note.hwnd(), Some(view.note.clone()).filter(|note| !note.is_empty()), &fonts[1], 0),
        ];
        for (index, button) in self.buttons.iter().enumerate() {
            // An ampersand would make the next letter a key that presses the button.
            rows.push((
                button.hwnd(),
                view.buttons.get(index).map(|(label, _)| label.replace('&', "&&")),
                &fonts[2],
                unit,
            ));
            let style = button.hwnd().style() & !co::WS::TABSTOP;
            button.hwnd().set_style(if view.is_unasked { style } else { style | co::WS::TABSTOP });
        }
        for (_, text, font, height) in &mut rows {
            let (_selected, mut bounds) =
                (device.SelectObject(&***font)?, RECT { right: width - 2 * unit, ..RECT::default() });
            let format = co::DT::CALCRECT | co::DT::WORDBREAK | co::DT::NOPREFIX | co::DT::EDITCONTROL;
            *height = text.as_ref().map_or(0, |text| {
                *height + gap + device.DrawText(&format!("{text} "), &mut bounds, format).unwrap_or(unit)
            });
        }
        let spare = space.cy - 2 * margin - rows.iter().map(|row| row.3).sum::<i32>();
        rows[1].3 += if view.covers_screen { spare } else { spare.min(0) };
        let style = self.text.hwnd().style() & !co::WS::VSCROLL;
        self.text.hwnd().set_style(if spare < 0 { style | co::WS::VSCROLL } else { style });
        let mut top = margin;
        for (control, text, font, height) in rows {
            // SAFETY: the font lives until the next call has replaced it in all controls.
            #[expect(unsafe_code, reason = "the library has no safe way to set a font")]
            unsafe {
                control.SendMessage(w::msg::WmSetFont { hfont: font.raw_copy(), redraw: true });
            }
            // The age changes every minute, and setting a text scrolls back to its start.
            if control.GetWindowText().ok() != text {
                control.SetWindowText(text.as_deref().unwrap_or_default())?;
            }
            let flags = co::SWP::FRAMECHANGED
                | co::SWP::NOZORDER
                | co::SWP::NOACTIVATE
                | if text.is_some() { co::SWP::SHOWWINDOW } else { co::SWP::HIDEWINDOW };
            control.SetWindowPos(
                HwndPlace::None,
                POINT::with(corner.x + margin, corner.y + top),
                SIZE::with(width, (height - gap).max(0)),
                flags,
            )?;
            top += height;
        }
        self.fonts.replace(fonts);
        Ok(top + margin - gap)
    }
}
