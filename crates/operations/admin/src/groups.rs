//! Groups of people, such as departments. The members of a group are in its rooms by belonging to it.

mod change;
mod show;

use http::Method;

use crate::api::ApiBuilder;

pub(crate) fn add(api: ApiBuilder) -> ApiBuilder {
    api.on(Method::GET, "/groups", ("groups.listGroups", "Lists groups by name."), show::list)
        .on(Method::POST, "/groups", ("groups.createGroup", "Creates a group."), change::create)
        .on(
            Method::GET,
            "/groups/pending",
            (
                "groups.countPendingChanges",
                "Returns how many people still have to join or leave rooms because groups changed.",
            ),
            show::pending,
        )
        .on(Method::GET, "/groups/{group_id}", ("groups.getGroup", "Returns a group with its rooms."), show::show)
        .on(
            Method::PUT,
            "/groups/{group_id}",
            ("groups.renameGroup", "Renames a group. Its rooms keep their names."),
            change::rename,
        )
        .on(
            Method::DELETE,
            "/groups/{group_id}",
            (
                "groups.deleteGroup",
                "Deletes a group. Its members leave its rooms, unless they were there before or belong to another group.",
            ),
            change::delete,
        )
        .on(
            Method::GET,
            "/groups/{group_id}/members",
            ("groups.listGroupMembers", "Lists the members of a group."),
            show::members,
        )
        .on(
            Method::POST,
            "/groups/{group_id}/members",
            (
                "groups.changeGroupMembers",
                "Adds people to a group, and removes others. They join and leave its rooms shortly after the response.",
            ),
            change::members,
        )
        .on(
            Method::PUT,
            "/groups/{group_id}/rooms/{room_id}",
            (
                "groups.addGroupRoom",
                "Adds a room to a group, whose members join it. Only for administrators who can invite people to the room.",
            ),
            change::add_room,
        )
        .on(
            Method::DELETE,
            "/groups/{group_id}/rooms/{room_id}",
            (
                "groups.removeGroupRoom",
                "Removes a room from a group. Members who are in the room only because of the group leave it.",
            ),
            change::remove_room,
        )
}
