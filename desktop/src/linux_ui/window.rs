//! Draws a view: in one small window, or on each monitor.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use gtk4::{self as gtk, gdk, glib::Propagation, pango::WrapMode, prelude::*};

use crate::linux::x11::{self, Raiser};
use crate::{app::App, view::View};

/// The row of digits, whatever the layout makes of it with Shift.
const FIRST_DIGIT_KEY: u32 = 10;

pub struct Windows {
    app: Rc<RefCell<App>>,
    style: gtk::CssProvider,
    open: Vec<gtk::Window>,
    /// That of the open windows. With other buttons, a view is news, and has to come to the front.
    shown: View,
    notes: Vec<gtk::Label>,
    raiser: Raiser,
    /// The digit that is down. Its repetitions must not answer the next alert.
    held: Rc<Cell<Option<u32>>>,
}

impl Windows {
    pub fn new(app: Rc<RefCell<App>>) -> Self {
        let style = gtk::CssProvider::new();
        if let Some(display) = gdk::Display::default() {
            gtk::style_context_add_provider_for_display(
                &display,
                &style,
                gtk::STYLE_PROVIDER_PRIORITY_APPLICATION,
            );
        }
        Self {
            app,
            style,
            open: Vec::new(),
            shown: View::default(),
            notes: Vec::new(),
            raiser: Raiser::start(),
            held: Rc::default(),
        }
    }

    pub fn show(&mut self, view: Option<&View>) {
        let before = std::mem::replace(&mut self.shown, view.cloned().unwrap_or_default());
        if self.shown.buttons != before.buttons {
            self.raiser.keep(Vec::new());
            self.open.drain(..).for_each(|window| window.destroy());
            self.held.set(None);
        }
        let Some(view) = view else { return };

        // The age changes every minute, which must not disturb scrolling or a click.
        if *view == (View { note: view.note.clone(), ..before }) {
            for note in &self.notes {
                note.set_label(&view.note);
                note.set_visible(!view.note.is_empty());
            }
            return;
        }

        let ([red, green, blue], size) =
            (view.colour.rgb(), if view.covers_screen && view.buttons.len() < 7 { 22 } else { 15 });
        self.style.load_from_data(&format!(
            ".view {{ background: rgb({red},{green},{blue}); color: white; font-size: {size}px; padding: 1.4em; }}
             .view .heading {{ font-size: {}em; font-weight: bold; }} .view .note {{ font-size: 0.85em; }}
             .view button {{ background: white; color: black; font-weight: bold; padding: 0.5em; }}",
            if view.covers_screen { 2.2 } else { 1.4 }
        ));
        if self.open.is_empty() {
            let monitors =
                gdk::Display::default().filter(|_| view.covers_screen).map(|display| display.monitors());
            let monitors =
                Vec::from_iter(monitors.iter().flat_map(|all| all.iter::<gdk::Monitor>().flatten()));
            self.open = (0..monitors.len().max(1)).map(|index| self.window(monitors.get(index))).collect();
        }

        self.notes = self.open.iter().map(|window| self.fill(window, view)).collect();
        let is_discreet = view.is_unasked && self.app.borrow().spares_screen();
        let mut raised = Vec::new();
        for window in &self.open {
            window.set_title(Some(&format!("Alphorn: {}", view.heading)));
            if window.is_visible() {
                continue;
            }

            if is_discreet {
                x11::show_without_focus(window);
            } else {
                window.present();
            }
            raised.extend(x11::Raised::of(window, view.covers_screen, is_discreet));
        }
        if view.is_unasked && !raised.is_empty() {
            self.raiser.keep(raised);
        }
    }

    fn window(&self, monitor: Option<&gdk::Monitor>) -> gtk::Window {
        let window = gtk::Window::builder()
            .default_width(520)
            .accessible_role(gtk::AccessibleRole::AlertDialog)
            .build();
        if let Some(monitor) = monitor {
            window.set_default_size(monitor.geometry().width(), monitor.geometry().height());
            window.fullscreen_on_monitor(monitor);
        }
        let (keys, app, held) = (gtk::EventControllerKey::new(), Rc::clone(&self.app), Rc::clone(&self.held));
        keys.set_propagation_phase(gtk::PropagationPhase::Capture);
        keys.connect_key_pressed(move |_, _, code, modifiers| {
            let is_chord =
                modifiers.contains(gdk::ModifierType::CONTROL_MASK | gdk::ModifierType::SHIFT_MASK);
            let is_new = held.replace(Some(code)) != Some(code);
            if let Some(index @ ..9) = code.checked_sub(FIRST_DIGIT_KEY)
                && is_chord
                && is_new
                && app.borrow().view().is_some_and(|view| view.is_unasked)
            {
                app.borrow_mut().press(index as usize, "");
            }
            Propagation::Proceed
        });
        let (app, held) = (Rc::clone(&self.app), Rc::clone(&self.held));
        keys.connect_key_released(move |_, _, _, _| held.set(None));
        window.add_controller(keys);
        window.connect_close_request(move |_| {
            app.borrow_mut().close_window();
            Propagation::Stop
        });
        window
    }

    /// Returns the label of the note.
    fn fill(&self, window: &gtk::Window, view: &View) -> gtk::Label {
        let column = gtk::Box::builder()
            .orientation(gtk::Orientation::Vertical)
            .spacing(10)
            .css_classes(["view"])
            .build();
        let label = |text: &str, class: &str| {
            let label = gtk::Label::builder()
                .label(text)
                .css_classes([class])
                .visible(!text.is_empty())
                .xalign(0.0)
                .yalign(0.0);
            // With its large letters, a least width would push a covering view beyond a narrow screen.
            let label = if view.covers_screen { label } else { label.width_chars(30) };
            label.wrap(true).wrap_mode(WrapMode::WordChar).max_width_chars(40).build()
        };
        let text = gtk::ScrolledWindow::builder()
            .child(&label(&view.text, "text"))
            .hscrollbar_policy(gtk::PolicyType::Never);
        let text = text
            .propagate_natural_height(true)
            .max_content_height(300)
            .overlay_scrolling(false)
            .vexpand(true)
            .build();
        let field = gtk::Entry::builder()
            .text(view.field.as_deref().unwrap_or_default())
            .visible(view.field.is_some())
            .build();
        let app = Rc::clone(&self.app);
        field.connect_activate(move |field| app.borrow_mut().press(0, &field.text()));
        column.append(&label(&view.heading, "heading"));
        column.append(&text);
        column.append(&field);
        let note = label(&view.note, "note");
        column.append(&note);
        for (index, (text, _)) in view.buttons.iter().enumerate() {
            let button = gtk::Button::builder().label(text).focusable(!view.is_unasked).build();
            if let Some(label) = button.child().and_downcast::<gtk::Label>() {
                label.set_wrap(true);
            }
            let (app, field) = (Rc::clone(&self.app), field.clone());
            button.connect_clicked(move |_| app.borrow_mut().press(index, &field.text()));
            column.append(&button);
        }
        window.set_child(Some(&column));
        // Enter must not call for help by accident.
        if view.field.is_some() {
            field.grab_focus()
        } else {
            text.grab_focus()
        };
        note
    }
}
